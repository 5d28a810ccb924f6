package vm

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/infile"
)

// seal says that the saved memory is complete, and which files it belongs to. It is written after all of them are on
// disk, and is removed from the disk before the guest runs again. So no power cut leaves a seal beside a changed disk.
// The stamps reveal the changes that others make.
type seal struct {
	Version int               `json:"version"`
	Files   map[string]string `json:"files"` // These are the stamps by path.
}

const sealVersion = 1

// sealStore reserves its space in advance, because the memory may fill the file system.
func (a *agent) sealStore() durable.File {
	return durable.File{Path: a.file(sealFile), Mode: 0o600, Size: 32 << 10}
}

// stamp changes whenever a file is written or replaced. Unlike the modification time, the change time cannot be set back.
func stamp(file string) (string, error) {
	var st unix.Stat_t
	if err := unix.Stat(file, &st); err != nil {
		return "", &fs.PathError{Op: "stat", Path: file, Err: err}
	}
	return fmt.Sprint(st.Ino, st.Size, st.Mtim.Nano(), st.Ctim.Nano()), nil
}

// save writes the guest's memory to the mirror, which stops the guest. After an error, the guest may still be active.
func (a *agent) save(ctx context.Context, d domain) error {
	started, err := a.read(ctx, a.startedFile())
	if err != nil {
		return errors.New("it was started outside the cluster")
	}
	if def, err := a.load(ctx, a.dir); err != nil || def.keepingTPM() != started.document {
		return errors.New("its definition has changed")
	}
	live, err := a.dump(ctx, d.uuid)
	if err != nil {
		return err
	}
	if list := live.problems(a.dir); len(list) > 0 {
		return list[0]
	}
	if err := a.sealStore().Reserve(); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, a.limit/2)
	defer cancel()
	if _, err = a.virsh(limited, "save", d.uuid, a.file(memoryFile)); err == nil {
		err = a.seal(ctx, live)
	} else if limited.Err() != nil {
		aborting, cancel := context.WithTimeout(ctx, a.limit/10)
		defer cancel()
		_, _ = a.virsh(aborting, "domjobabort", d.uuid) // The job outlives virsh.
		err = errors.New("the save has taken more than half of stop_timeout")
	}
	if err != nil {
		_ = os.Remove(a.file(memoryFile))
		return err
	}
	a.note("INFO: the memory of guest %s was saved", a.name)
	return nil
}

func (a *agent) seal(ctx context.Context, live *definition) (err error) {
	if err := a.unmountTPM(ctx, live); err != nil { // swtpm may write its state until it has ended.
		return err
	}
	if _, err := a.Run(ctx, "sync", "-f", a.dir); err != nil {
		return err
	}
	s := seal{sealVersion, map[string]string{}}
	for _, file := range append(a.stateFiles(live, func(image) bool { return true }), a.file(definitionFile), a.file(memoryFile)) {
		if s.Files[file], err = stamp(file); err != nil {
			return err
		}
	}
	data, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return a.sealStore().Write(append(data, '\n'))
}

// unseal removes the seal durably, and reports whether the saved memory may be restored. After an error, the guest must not run.
func (a *agent) unseal() (usable bool, err error) {
	err = a.checkSeal()
	if errors.Is(err, fs.ErrNotExist) {
		return false, durable.SyncDir(a.dir) // An earlier start may have been killed before its removal was on disk.
	}
	if err != nil {
		a.note("WARN: the saved state of guest %s is discarded: %v", a.name, err)
	}
	return err == nil, a.sealStore().Remove()
}

func (a *agent) checkSeal() error {
	data, err := infile.Read(a.file(sealFile), infile.State)
	if err != nil {
		return err
	}
	return verifySeal(data, a.file(memoryFile))
}

func verifySeal(data []byte, memory string) error {
	var s seal
	if json.Unmarshal(data, &s) != nil || s.Version != sealVersion || s.Files[memory] == "" {
		return errors.New(sealFile + " is damaged, or has an unknown version")
	}
	for _, file := range slices.Sorted(maps.Keys(s.Files)) {
		if now, err := stamp(file); err != nil || now != s.Files[file] {
			return fmt.Errorf("%s has changed since the guest was saved", file)
		}
	}
	return nil
}
