// Package s3test gives tests a real S3 server, and a proxy that causes faults in front of it.
package s3test

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/signer"

	"example.org/classicha.git/tests/kit/testkit"
)

// Each server has this bucket and these credentials. They are the example values of Amazon's documentation.
const (
	Bucket    = "example-ha"
	AccessKey = "AKIAIOSFODNN7EXAMPLE"
	SecretKey = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"
	Secrets   = "aws_access_key_id = " + AccessKey + "\naws_secret_access_key = " + SecretKey + "\n"
)

// Program is the command line of a server that tests/stores.sh installs.
type Program string

// These are the servers. Each listens on the loopback interface, and keeps its data in /tmp.
const (
	SeaweedFS Program = "weed server -dir=/tmp -ip=127.0.0.1 -s3 -s3.port=9000 -master.telemetry=false -master.volumeSizeLimitMB=16 -volume.max=50"
	MinIO     Program = "minio server --address 127.0.0.1:9000 /tmp/data"

	address = "127.0.0.1:9000"
)

// Server is a running S3 server.
type Server struct{ transport *http.Transport }

// Start runs a server until the end of the test. inside must call its argument in a network namespace of the test.
func Start(t testing.TB, program Program, inside func(func() error) error) *Server {
	t.Helper()
	testkit.NeedSystem(t)
	bin, dir := filepath.Join(os.Getenv(testkit.SystemEnv), "../object-stores/bin"), t.TempDir()
	if _, err := os.Stat(bin); err != nil {
		t.Fatalf("%v; run tests/stores.sh", err)
	}
	// SeaweedFS has sockets with fixed names in /tmp. The server ends with the shell's input, so also if the test dies.
	cmd := exec.CommandContext(context.Background(), "sh", "-ec", `ip link set lo up; mount --bind . /tmp
		"$0"/`+string(program)+` >log 2>&1 & read -r _ || :; kill -KILL $!; wait`, bin)
	cmd.Dir, cmd.SysProcAttr = dir, &syscall.SysProcAttr{Setsid: true, Unshareflags: syscall.CLONE_NEWNS}
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=/tmp", "MINIO_UPDATE=off", "MINIO_BROWSER=off",
		"MINIO_ROOT_USER=" + AccessKey, "MINIO_ROOT_PASSWORD=" + SecretKey, "AWS_ACCESS_KEY_ID=" + AccessKey, "AWS_SECRET_ACCESS_KEY=" + SecretKey}
	input, err := cmd.StdinPipe()
	if err == nil {
		err = inside(cmd.Start)
	}
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{&http.Transport{DisableCompression: true, DialContext: func(ctx context.Context, _, _ string) (conn net.Conn, err error) {
		err = inside(func() (err error) { conn, err = new(net.Dialer).DialContext(ctx, "tcp", address); return err })
		return conn, err
	}}}
	t.Cleanup(func() { s.transport.CloseIdleConnections(); _ = input.Close(); _ = cmd.Wait() })
	ready := func() bool {
		time.Sleep(200 * time.Millisecond)
		_, _ = s.Do(http.MethodPut, "", "") // This fails if an earlier attempt has created the bucket.
		// After its first writes, a new SeaweedFS hangs for some seconds while it creates volumes.
		for range 10 {
			if _, err = s.Do(http.MethodPut, "ready", "yes"); err != nil {
				return false
			}
		}
		return true
	}
	if !testkit.Poll(2*time.Minute, ready) {
		log, _ := os.ReadFile(filepath.Join(dir, "log"))
		t.Fatalf("%s: %v\n%s", program, err, log)
	}
	return s
}

// RoundTrip sends a request to the server, whatever host it names.
func (s *Server) RoundTrip(r *http.Request) (*http.Response, error) { return s.transport.RoundTrip(r) }

// Do sends an unconditional request for an object of Bucket, as an operator would, and returns the body of the answer.
func (s *Server) Do(method, key, body string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, "http://"+address+strings.TrimSuffix("/"+Bucket+"/"+key, "/"), strings.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
	response, err := s.RoundTrip(signer.SignV4(*request, AccessKey, SecretKey, "", "us-east-1"))
	if err != nil {
		return "", err
	}
	defer func() { _ = response.Body.Close() }()
	data, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s %s: %s: %s", method, key, response.Status, data)
	}
	return string(data), err
}
