package undelete

import (
	"sync"

	"duva/persist/vfs"
)

// The system frees the blocks of a deleted file when its last descriptor is closed, which can take a second for each
// GB. The log deletes old snapshots and segments between two writes, on all replicas at about the same time. So it
// must not wait for that.
const (
	ampleRoom  = 256 << 20 // with fewer free bytes a deletion waits, because the next writes may need its space
	maxFreeing = 4096      // files that wait to be closed; the deletion of a further one waits for its own blocks
)

// freeing closes deleted files in the background, one after the other.
type freeing struct {
	mu       sync.Mutex
	files    []sized // a goroutine is closing the first
	bytes    int64   // of files
	expected int64   // the free bytes after the last file, if nothing is written meanwhile
}

type sized struct {
	vfs.File
	bytes int64
}

// add takes over the descriptor of a file that was deleted from a disk.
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

// free is vfs.Free as if all files were closed already.
func (q *freeing) free(disk vfs.Disk) (bytes int64, known bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	bytes, known = vfs.Free(disk)
	// The system may count a part of the first file as free already, so the sum can be too high.
	return max(bytes, min(bytes+q.bytes, q.expected)), known
}
