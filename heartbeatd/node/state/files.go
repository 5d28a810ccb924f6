package state

import "example.org/classicha.git/internal/durable"

// listSize is the space that is preallocated for a list with an entry for each node or group.
const listSize = 16 << 10

// SmallFile is a state file that fits into one disk block and that everyone may read.
func SmallFile(path string) durable.File { return durable.File{Path: path, Mode: 0o644} }

// JSONFile is a state file that holds a list in JSON and that only root may read.
func JSONFile(path string) durable.File { return durable.File{Path: path, Mode: 0o600, Size: listSize} }
