//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/tests/drbd/rig"
)

// roleEnv makes this program do one job inside a node, where the time does not include entering the node.
const roleEnv = "DRBD_BENCH_ROLE"

// inNode runs a role on a node, and decodes what it prints into result.
func (p *pair) inNode(n *rig.Node, result any, role string, args ...string) {
	self, err := os.Executable()
	p.Must(err)
	p.Must(json.Unmarshal([]byte(p.do(n, append([]string{roleEnv + "=" + role, self}, args...)...)), result))
}

func playRole(role string, args []string) (err error) {
	var result any
	switch {
	case role == "files" && len(args) == 2:
		result, err = createFiles(args[0], args[1])
	case role == "bulk" && len(args) == 2:
		result, err = commitBesideBulk(args[0], args[1])
	case role == "failover" && len(args) > 0:
		result, err = takeOver(args)
	default:
		err = fmt.Errorf("%s: unknown role %q with the arguments %q", roleEnv, role, args)
	}
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(result)
}

type filesResult struct {
	Files int
	Took  time.Duration
}

// createFiles makes the directory dir, and creates small files in it for some time.
func createFiles(dir, duration string) (r filesResult, err error) {
	d, err := time.ParseDuration(duration)
	if err == nil {
		err = os.Mkdir(dir, 0o755)
	}
	for start := time.Now(); err == nil && r.Took < d; r.Took = time.Since(start) {
		err = createFile(filepath.Join(dir, fmt.Sprint(r.Files)))
		r.Files++
	}
	return r, err
}

var fileContent = bytes.Repeat([]byte("content\n"), 512)

// createFile writes 4 KiB to a new file, and calls fsync.
func createFile(path string) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = f.Write(fileContent)
	return errors.Join(err, f.Sync(), f.Close())
}

type bulkResult struct{ Longest, Took time.Duration }

// commitBesideBulk overwrites 8 KiB with fdatasync ten times a second, while dd writes a large file.
func commitBesideBulk(dir, mebibytes string) (r bulkResult, err error) {
	f, err := os.Create(dir + "/log")
	if err != nil {
		return r, err
	}
	commit := func() error {
		_, err := f.WriteAt(bytes.Repeat(fileContent, 2), 0)
		return errors.Join(err, unix.Fdatasync(int(f.Fd()))) //nolint:gosec // A descriptor is small.
	}
	err = commit()
	start, done := time.Now(), make(chan error, 1)
	go func() {
		done <- exec.CommandContext(context.Background(), "dd", "if=/dev/zero", "of="+dir+"/bulk", "bs=1M", "count="+mebibytes, "conv=fsync").Run() //nolint:gosec // The benchmark passes these.
	}()
	for err == nil && len(done) == 0 {
		began := time.Now()
		err = commit()
		r.Longest = max(r.Longest, time.Since(began))
		time.Sleep(100 * time.Millisecond)
	}
	r.Took = time.Since(start)
	return r, errors.Join(err, <-done, f.Close(), os.Remove(dir+"/bulk"))
}

type failoverResult struct{ Promote, Mount, Write time.Duration }

// takeOver promotes the node with the given command, mounts the file system and writes a file.
func takeOver(promote []string) (r failoverResult, err error) {
	command := func(args ...string) func() error {
		return func() error {
			if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
				return fmt.Errorf("%q: %w\n%s", args, err, out)
			}
			return nil
		}
	}
	timed := func(step func() error) time.Duration {
		start := time.Now()
		if err == nil {
			err = step()
		}
		return time.Since(start)
	}
	err = os.Mkdir(mountPoint, 0o755)
	r.Promote = timed(command(promote...))
	r.Mount = timed(command("mount", "/dev/drbd0", mountPoint))
	r.Write = timed(func() error { return createFile(mountPoint + "/first") })
	return r, err
}
