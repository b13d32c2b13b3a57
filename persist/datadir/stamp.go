package datadir

import (
	"crypto/sha256"
	"fmt"
	"io"
	"slices"
	"strings"

	"duva/persist/vfs"
)

// Stamp returns a file's stamp, a fingerprint of its size and its first and last 4 KB.
func Stamp(file io.ReaderAt, size int64) string {
	var ends [2][4096]byte // any part that cannot be read stays zero
	_, _ = file.ReadAt(ends[0][:], 0)
	_, _ = file.ReadAt(ends[1][:], max(0, size-int64(len(ends[1]))))
	return fmt.Sprintf("%d %x", size, sha256.Sum256(append(ends[0][:], ends[1][:]...)))
}

// IsFetched reports whether the RDB file with the given stamp came from restore-from. If Fetched is missing, none did.
func IsFetched(disk vfs.Disk, stamp string) bool {
	noted, _ := vfs.ReadFile(disk, Fetched, 1<<10)
	return stamp != "" && slices.Contains(strings.Split(string(noted), "\n"), stamp)
}
