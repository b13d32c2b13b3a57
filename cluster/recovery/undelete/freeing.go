package undelete

import (
	"sync"

	"duva/persist/vfs"
)

// The OS frees a deleted file's blocks when its last descriptor is closed, which can take a second per GB. The log must
// not wait for that, because it deletes old snapshots and segments between writes, and does so on all replicas at about
// the same time.
const (
	ampleRoom  = 256 << 20 // below this much free space, deletions block, as the next writes may need the room
	maxFreeing = 4096      // limit on files waiting to be closed; further deletions block
)

// freeing closes deleted files in the background, one at a time.
type freeing struct {
	mu       sync.Mutex
	files    []sized // a goroutine is closing the first one
	bytes    int64   // total size of files
	expected int64   // free space after the last file is closed, assuming no writes until then
}

type sized struct {
	vfs.File
	bytes int64
}

// add takes ownership of the descriptor of a file that was deleted from disk.
func (q *freeing) add(disk vfs.Disk, f vfs.File) {
	free, _ := vfs.Free(disk)
	if free < ampleRoom || !q.enqueue(f, free) {
		_ = f.Close() // nothing was written
	}
}

func (q *freeing) enqueue(f vfs.File, free int64) bool {
	size, err := f.Size()
	q.mu.Lock()
	defer q.mu.Unlock()
	if err != nil || len(q.files) == maxFreeing {
		return false
	}
	if len(q.files) == 0 {
		q.expected = free
		go q.run()
	}
	q.files = append(q.files, sized{f, size})
	q.bytes += size
	q.expected += size
	return true
}

func (q *freeing) run() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.files) > 0 {
		f := q.files[0]
		q.mu.Unlock()
		_ = f.Close() // nothing was written
		q.mu.Lock()
		q.files, q.bytes = q.files[1:], q.bytes-f.bytes
	}
}

// free is like vfs.Free, but counts the queued files as already closed.
func (q *freeing) free(disk vfs.Disk) (bytes int64, known bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	bytes, known = vfs.Free(disk)
	// The OS may already count part of the first file as free, so the sum can be too high. Cap it at q.expected.
	return max(bytes, min(bytes+q.bytes, q.expected)), known
}
