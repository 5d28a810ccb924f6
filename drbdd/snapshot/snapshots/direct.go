package snapshots

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
)

// smallestDirect leaves scattered chunks to the page cache, from which one flush writes them in parallel.
const smallestDirect = 256 << 10

// writeStore writes large runs of chunks past the page cache, if the file system can. Copying them there would slow a
// resync down, and displace the cached data of the services.
func writeStore(f *os.File, p []byte, off int64) (int, error) {
	if len(p) < smallestDirect || (off|int64(len(p)))%blockdev.PageSize != 0 {
		return f.WriteAt(p, off)
	}
	direct, err := os.OpenFile(fmt.Sprint("/proc/self/fd/", f.Fd()), os.O_WRONLY|unix.O_DIRECT, 0)
	if err != nil {
		return f.WriteAt(p, off)
	}
	n, err := direct.WriteAt(p, off)
	if err = errors.Join(err, direct.Close()); errors.Is(err, unix.EINVAL) { // it needs another alignment
		return f.WriteAt(p, off)
	}
	return n, err
}
