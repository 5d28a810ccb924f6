// Package browser drives a headless Chromium for tests.
package browser

import (
	"bufio"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
)

// Tab is one tab of a headless Chromium, which is driven through the DevTools protocol on a pair of pipes.
type Tab struct {
	t        *testing.T
	requests *os.File
	replies  *bufio.Reader
	id       int
	session  string

	Requested []string // These URLs have been loaded, or tried.
	Errors    []string // Scripts have thrown these.
}

type object = map[string]any

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Start skips the test unless "make browser" runs it.
func Start(t *testing.T) *Tab {
	t.Helper()
	if os.Getenv("HA_TEST_BROWSER") == "" {
		t.Skip("make browser runs it")
	}
	dir := t.TempDir()
	cmd := exec.Command("chromium", "--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
		"--disable-component-update", "--disable-sync", "--disable-dev-shm-usage", "--hide-scrollbars", "--no-proxy-server",
		"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--remote-debugging-pipe", "--user-data-dir="+dir, "about:blank")
	if os.Geteuid() == 0 {
		cmd.Args = append(cmd.Args, "--no-sandbox")
	}
	in, requests, err := os.Pipe()
	must(t, err)
	replies, out, err := os.Pipe()
	must(t, err)
	must(t, replies.SetDeadline(time.Now().Add(3*testkit.Timeout)))
	cmd.Env, cmd.ExtraFiles = append(os.Environ(), "HOME="+dir), []*os.File{in, out}
	cmd.Stderr, cmd.WaitDelay = t.Output(), testkit.Timeout // Wait thereby also waits for the child processes.
	must(t, cmd.Start())
	_, _ = in.Close(), out.Close()
	t.Cleanup(func() {
		_, _ = requests.Close(), replies.Close() // This makes Chromium exit.
		defer time.AfterFunc(testkit.Timeout, func() { _ = cmd.Process.Kill() }).Stop()
		_ = cmd.Wait()
	})
	b := &Tab{t: t, requests: requests, replies: bufio.NewReader(replies)}
	tab := b.call("Target.createTarget", object{"url": "about:blank"}).TargetID
	b.session = b.call("Target.attachToTarget", object{"targetId": tab, "flatten": true}).SessionID
	b.call("Network.enable", object{})
	b.call("Runtime.enable", object{})
	return b
}

// result has the members that the test needs of any reply.
type result struct {
	TargetID, SessionID string
	Data                []byte
	Result              struct{ Value any }
}

func (b *Tab) call(method string, params object) result {
	b.t.Helper()
	r, refusal := b.send(method, params)
	if refusal != nil {
		b.t.Fatalf("%s: %v", method, refusal)
	}
	return r
}

func (b *Tab) send(method string, params object) (r result, refusal any) {
	b.t.Helper()
	b.id++
	request := object{"id": b.id, "method": method, "params": params}
	if b.session != "" {
		request["sessionId"] = b.session
	}
	text, err := json.Marshal(request)
	must(b.t, err)
	_, err = b.requests.Write(append(text, 0))
	must(b.t, err)
	for {
		text, err := b.replies.ReadBytes(0)
		must(b.t, err)
		var reply struct {
			ID     int
			Result result
			Error  any
			Method string
			Params struct {
				Request          struct{ URL string }
				ExceptionDetails struct{ Text, URL string }
			}
		}
		must(b.t, json.Unmarshal(text[:len(text)-1], &reply))
		switch reply.Method {
		case "Network.requestWillBeSent":
			b.Requested = append(b.Requested, reply.Params.Request.URL)
		case "Runtime.exceptionThrown":
			b.Errors = append(b.Errors, reply.Params.ExceptionDetails.Text+" in "+reply.Params.ExceptionDetails.URL)
		}
		if reply.ID == b.id {
			return reply.Result, reply.Error
		}
	}
}

func (b *Tab) Eval(expression string) any {
	return b.call("Runtime.evaluate", object{"expression": expression}).Result.Value
}

// Await waits until the condition is true. The browser refuses to evaluate it while one page replaces another.
func (b *Tab) Await(condition string) {
	b.t.Helper()
	testkit.Eventually(b.t, condition, func() bool {
		r, _ := b.send("Runtime.evaluate", object{"expression": condition})
		return r.Result.Value == true
	})
}

func (b *Tab) Open(url string) {
	b.call("Page.navigate", object{"url": url})
	b.Await(`location.href == "` + url + `" && document.readyState == "complete"`)
}

func (b *Tab) Resize(width, height int) {
	b.call("Emulation.setDeviceMetricsOverride", object{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false})
}

// Type enters text into the element that has the focus, and presses Enter.
func (b *Tab) Type(text string) {
	b.call("Input.insertText", object{"text": text})
	b.call("Input.dispatchKeyEvent", object{"type": "keyDown", "key": "Enter", "text": "\r", "windowsVirtualKeyCode": 13})
}

// Screenshot saves the whole page in the directory $HB_LOGS, if that is set.
func (b *Tab) Screenshot(name string) {
	if dir := os.Getenv("HB_LOGS"); dir != "" {
		picture := b.call("Page.captureScreenshot", object{"captureBeyondViewport": true}).Data
		must(b.t, os.MkdirAll(dir, 0o755))
		must(b.t, os.WriteFile(filepath.Join(dir, name+".png"), picture, 0o644))
	}
}
