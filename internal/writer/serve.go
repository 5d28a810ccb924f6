package writer

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// processName is the name under which a program serves as the writer process.
const processName = "ha-writer"

// The writer process branches off here, so that it works in every program that links this package and never runs the
// program's main function.
func init() {
	if len(os.Args) != 1 || os.Args[0] != processName {
		return
	}
	_ = os.WriteFile("/proc/self/comm", []byte(processName), 0)
	// It must outlive the daemon when a whole service or session is signalled, or the daemon's last writes are lost.
	signal.Ignore(syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGPIPE)
	leaveRealTime()
	runtime.GC() // The periodic collections begin only after the first one, which an idle process would not reach for hours.
	serve(os.Stdin)
	syscall.Exit(0)
}

// leaveRealTime gives all threads the normal scheduling class. A real-time daemon resets only the first thread of a child,
// and a thread that stayed real-time could starve the others.
func leaveRealTime() {
	threads, _ := os.ReadDir("/proc/self/task")
	for _, t := range threads {
		if tid, err := strconv.Atoi(t.Name()); err == nil {
			_ = unix.SchedSetAttr(tid, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_NORMAL}, 0)
		}
	}
}

// serve carries out requests until the daemon closes the connection, and then finishes the queued log lines.
func serve(conn io.ReadWriter) {
	qs := queues{shared: true, stderr: os.Stderr}
	var replying sync.Mutex
	dec, enc := json.NewDecoder(conn), json.NewEncoder(conn)
	for {
		var r numbered
		if dec.Decode(&r) != nil {
			break
		}
		r.Into = make([]byte, r.Length)
		qs.submit(r.Request, func(err error) {
			answer := replyTo(r.ID, err)
			answer.Data = r.Into
			replying.Lock()
			defer replying.Unlock()
			_ = enc.Encode(answer) // the daemon may have ended
		})
	}
	qs.orphaned.Store(true)
	qs.busy.Wait()
}

func replyTo(id uint64, err error) reply {
	r := reply{ID: id}
	if pe, ok := errors.AsType[*fs.PathError](err); ok {
		r.Op, err = pe.Op, pe.Err
	}
	if err != nil && !errors.As(err, &r.Errno) {
		r.Text = err.Error()
	}
	return r
}
