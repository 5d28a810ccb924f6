package memlock

import (
	"cmp"
	"embed"
	"os"
	"reflect"
	"slices"

	"golang.org/x/sys/unix"
)

// Release takes embedded files out of the memory that All has locked. They can still be read, from the disk.
func Release(files embed.FS) {
	page := uintptr(os.Getpagesize())
	for _, m := range extents(files) {
		if start, end := (m.start+page-1)/page*page, m.end/page*page; start < end {
			_, _, _ = unix.Syscall(unix.SYS_MUNLOCK, start, end-start, 0)
			_, _, _ = unix.Syscall(unix.SYS_MADVISE, start, end-start, unix.MADV_DONTNEED)
		}
	}
}

// extents returns where the larger files are. Package embed hands out only copies, so this reads its table.
func extents(files embed.FS) (joined []mapping) {
	const smallest, padding = 2048, 32 // The linker sorts by size, so nothing small lies between two such files.
	var list []mapping
	table := reflect.Indirect(reflect.ValueOf(files).FieldByName("files"))
	if table.Kind() != reflect.Slice || table.Type().Elem().Kind() != reflect.Struct { // With another layout, the files stay locked.
		return nil
	}
	for _, file := range table.Seq2() {
		if data := file.FieldByName("data"); data.Kind() == reflect.String && data.Len() >= smallest {
			list = append(list, mapping{start: data.Pointer(), end: data.Pointer() + uintptr(data.Len())})
		}
	}
	slices.SortFunc(list, func(a, b mapping) int { return cmp.Compare(a.start, b.start) })
	for _, m := range list {
		if last := len(joined) - 1; last >= 0 && m.start < joined[last].end+padding {
			joined[last].end = m.end
		} else {
			joined = append(joined, m)
		}
	}
	return joined
}
