// Package completetest types into real shells and sees which words a command gets.
package completetest

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/complete"
	"example.org/classicha.git/tests/kit/testkit"
)

// Shells are those that Open can start.
var Shells = []string{"bash", "zsh", "fish"}

// prompt is what the shell says when it waits, ran what a command says at its end.
const prompt, ran = "what next? ", "it ran."

// Shell is one in which a person types.
type Shell struct {
	t      *testing.T
	dir    string
	person *os.File
	mu     sync.Mutex
	shown  bytes.Buffer
}

// Open starts a shell that completes the commands of a program, which is at that place. Each command only notes
// its words. It stands in a directory with a file notes and a directory bin.
func Open(t *testing.T, shell, program, at string, commands []string) *Shell {
	t.Helper()
	path, err := exec.LookPath(shell)
	if err != nil {
		t.Skipf("%s is not installed", shell)
	}
	s := &Shell{t: t, dir: t.TempDir()}
	for _, c := range commands {
		s.write("bin/"+c, "#!/bin/sh\nfor word; do printf '%s\\n' \"$word\"; done >\"$HOME/words\"\necho '"+ran+"'\n")
	}
	s.write("notes", "")
	text := complete.Script(shell, program, at, commands)
	args := []string{"-i"}
	switch shell {
	case "bash":
		s.write("completion", text)
		s.write("rc", "PS1='"+prompt+"'\n. ~/completion\n")
		args = []string{"--rcfile", s.dir + "/rc", "-i"}
	case "zsh":
		s.write("functions/_"+program, text)
		s.write(".zshrc", "PS1='"+prompt+"'\nunsetopt prompt_sp\nfpath=(~/functions $fpath)\nautoload -Uz compinit\ncompinit -u\n")
	case "fish":
		s.write("fish/"+program+".fish", text)
		for _, c := range commands {
			if err := os.Symlink(program+".fish", s.dir+"/fish/"+c+".fish"); err != nil && c != program {
				t.Fatal(err)
			}
		}
		// Without these directories, fish 4 and fish 3 start a background job that fills them, and that outlives the test.
		s.write(".cache/fish/generated_completions/.keep", "")
		s.write(".local/share/fish/generated_completions/.keep", "")
		s.write(".config/fish/config.fish", "set -g fish_greeting\nset -p fish_complete_path ~/fish\nfunction fish_prompt; echo -n '"+prompt+"'; end\n")
	}
	cmd := exec.Command(path, args...)
	cmd.Dir = s.dir
	cmd.Env = append(slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "XDG_") || strings.HasPrefix(v, "ZDOTDIR=") }),
		"HOME="+s.dir, "TERM=xterm", "PATH="+s.dir+"/bin:"+os.Getenv("PATH"))
	s.start(cmd)
	return s
}

// Itself is a program that is the test program, with a variable by which its TestMain knows what it is to be.
func Itself(t *testing.T, variable string, more ...string) string {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	at := filepath.Join(t.TempDir(), "the program")
	if err := os.WriteFile(at, []byte("#!/bin/sh\nexport HA_EMERGENCY=log "+variable+"=1 "+strings.Join(more, " ")+"\nexec '"+self+"' \"$@\"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	return at
}

func (s *Shell) write(name, text string) {
	s.t.Helper()
	path := filepath.Join(s.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		s.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		s.t.Fatal(err)
	}
}

// start gives it a terminal, and waits until it asks for a command.
func (s *Shell) start(cmd *exec.Cmd) {
	s.t.Helper()
	fd, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_CLOEXEC, 0)
	if err != nil {
		s.t.Skipf("no terminals here: %v", err)
	}
	s.person = os.NewFile(uintptr(fd), "ptmx")
	n, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0)
	}
	if err == nil {
		err = unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 50, Col: 200})
	}
	if err != nil {
		s.t.Fatal(err)
	}
	tty, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", n), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		s.t.Fatal(err)
	}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = tty, tty, tty
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	_ = tty.Close()
	read := make(chan struct{})
	go func() {
		defer close(read)
		part := make([]byte, 4096)
		for {
			n, err := s.person.Read(part)
			s.mu.Lock()
			s.shown.Write(part[:n])
			s.mu.Unlock()
			if err != nil { // it has ended
				return
			}
		}
	}()
	s.t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		<-read
		_ = s.person.Close()
	})
	s.until("a prompt", func() bool { return strings.Contains(s.seen(), prompt) })
}

func (s *Shell) seen() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.shown.String()
}

func (s *Shell) until(what string, is func() bool) {
	s.t.Helper()
	if !testkit.Poll(testkit.Timeout, is) {
		s.t.Fatalf("no %s:\n%s", what, s.seen())
	}
}

// Type types a command line, the tabulator, and enter. It returns the words that the command got.
func (s *Shell) Type(line string) string {
	s.t.Helper()
	s.mu.Lock()
	s.shown.Reset()
	s.mu.Unlock()
	if _, err := s.person.WriteString(line + "\t\r"); err != nil {
		s.t.Fatal(err)
	}
	s.until("command was run", func() bool {
		_, after, _ := strings.Cut(s.seen(), ran)
		return strings.Contains(after, prompt)
	})
	words, err := os.ReadFile(s.dir + "/words")
	if err != nil {
		s.t.Fatal(err)
	}
	return strings.ReplaceAll(strings.TrimSuffix(string(words), "\n"), "\n", " ")
}
