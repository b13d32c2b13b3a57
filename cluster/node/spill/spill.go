package spill

import (
	"errors"
	"slices"

	"duva/persist/vfs"
)

// ErrNoRoom is returned by Push if the file would become larger than the disk space that remains free. The write-ahead
// log needs that space too.
var ErrNoRoom = errors.New("the temporary file would take more than half of the free disk space")

// Queue is a FIFO of bytes in a temporary file. It is not safe for concurrent use.
type Queue struct {
	disk          vfs.Disk
	file          vfs.File
	name          string // "" once the file is unlinked
	read, written int64  // file offsets
}

// Open creates a queue in a new file. The argument model names another file, whose permissions are copied if it exists.
func Open(disk vfs.Disk, name, model string) (*Queue, error) {
	file, err := disk.OpenNew(name, model)
	if err != nil {
		return nil, err
	}
	err = disk.Remove(name)
	if err == nil {
		name = ""
	}
	return &Queue{disk: disk, file: file, name: name}, nil
}

// Empty reports whether the queue has no bytes. q may be nil.
func (q *Queue) Empty() bool { return q == nil || q.read == q.written }

// Push appends b. On error, the queue is unchanged.
func (q *Queue) Push(b []byte) error {
	if q.Empty() {
		q.read, q.written = 0, 0
	}
	end := q.written + int64(len(b))
	if free, known := vfs.Free(q.disk); known && end > free-int64(len(b)) {
		return ErrNoRoom
	}
	_, err := q.file.WriteAt(b, q.written)
	if err == nil {
		q.written = end
	}
	return err
}

// Pop removes up to limit bytes from the front of the queue and returns them, reusing buf.
func (q *Queue) Pop(buf []byte, limit int) ([]byte, error) {
	n := int(min(int64(limit), q.written-q.read))
	buf = slices.Grow(buf[:0], n)[:n]
	_, err := q.file.ReadAt(buf, q.read)
	if err != nil {
		return nil, err
	}
	q.read += int64(n)
	return buf, nil
}

// Close deletes the file. q may be nil. Errors are ignored, because the contents are no longer needed.
func (q *Queue) Close() {
	if q == nil {
		return
	}
	_ = q.file.Close()
	if q.name != "" {
		_ = q.disk.Remove(q.name)
	}
}
