package probe

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

func TestPID(t *testing.T) {
	b := newBench(t, t.TempDir())
	file := b.dir + "/svc.pid"
	write := func(text string) {
		t.Helper()
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	ask := func() Result { return b.ask(monitor.Check{Kind: monitor.PID, Target: file}, ample) }
	b.script("resource.d/Svc", "echo Svc is stopped")
	b.want("no file", ask(), monitor.Bad, "Svc is stopped")

	cmd := exec.Command("sleep", "1000")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	write(fmt.Sprintf("%d\n/var/lib/postgresql\n5432\n", cmd.Process.Pid))
	b.want("lives", ask(), monitor.Good, "")

	held, err := Hold(file)
	if err != nil {
		t.Fatal(err)
	}
	defer held.Close()
	moment, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if held.Ended(moment) {
		t.Error("a process that lives has ended")
	}
	again, err := Hold(file)
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	ended := make(chan bool)
	go func() { ended <- again.Ended(t.Context()) }()
	time.Sleep(20 * time.Millisecond) // it waits
	killed := time.Now()
	_ = cmd.Process.Kill()
	if !<-ended || time.Since(killed) > 5*time.Second {
		t.Errorf("the end of the process was noticed after %v", time.Since(killed))
	}
	b.want("a zombie", ask(), monitor.Bad, "Svc is stopped")
	_ = cmd.Wait()
	b.want("ended", ask(), monitor.Bad, "Svc is stopped")
	b.script("resource.d/Svc", "echo running")
	b.want("began anew, and the file is not written yet", ask(), monitor.Good, "")
	b.script("resource.d/Svc", "exit 0")
	b.want("only the file knows", ask(), monitor.Bad, fmt.Sprintf("process %d of %s is not running", cmd.Process.Pid, file))
	write("")
	b.want("empty", ask(), monitor.Bad, file+" is empty")
	write("-1")
	b.want("no number", ask(), monitor.Bad, file+" contains no PID")
}
