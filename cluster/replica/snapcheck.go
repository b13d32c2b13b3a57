package replica

import (
	"errors"
	"hash/crc32"
	"io"
	"log/slog"
	"slices"

	"duva/persist"
	"duva/persist/vfs"
	"duva/raft"
)

// check is the verification of a file. It reads the file in slices, so that other tasks do not wait for a long file.
type check struct {
	ref    *raft.SnapRef
	file   vfs.File // nil: the check has ended
	sum    uint64
	buf    []byte   // the last chunk
	chunks []uint32 // CRC-32C of each chunk so far
	then   func(chunks []uint32, err error)

	own           bool   // see readBack
	written, read uint32 // if own: CRC-32C of the bytes that were written, and of those read so far

	progress snapProgress
}

// matches reports whether the whole file has the expected checksum. If the file is new, it completes its record.
func (c *check) matches() bool {
	if c.own {
		c.ref.Sum = c.sum
		return c.read == c.written
	}
	return c.sum == c.ref.Sum
}

// chunkOf returns the range of bytes that a chunk has in its file.
func chunkOf(r *raft.SnapRef, chunk uint32) (from, to uint64) {
	size := (r.Bytes + uint64(r.Chunks) - 1) / uint64(r.Chunks)
	return min(r.Bytes, uint64(chunk)*size), min(r.Bytes, (uint64(chunk)+1)*size)
}

// maxChunk bounds the memory that a chunk needs, because a peer chooses the numbers from which its size follows.
const maxChunk = 16 << 20

// sliceBytes is the size of the slices in which files are verified.
const sliceBytes = 4 << 20

// verify reads a file, compares it with its record, and calls then with the checksums of its chunks.
func (s *snapshotter) verify(w *work, name string, r *raft.SnapRef, then func(chunks []uint32, err error)) {
	s.begin(w, name, &check{ref: r, then: then})
}

// readBack is verify for a file that this node has just written, and sets the Sum of its record. It compares the CRC-32C of the bytes,
// which the processor computes ten times as fast as the CRC-64 of the record.
func (s *snapshotter) readBack(w *work, name string, r *raft.SnapRef, written uint32, then func(chunks []uint32, err error)) {
	s.begin(w, name, &check{ref: r, then: then, own: true, written: written})
}

// begin opens the file of a check, and verifies its first slice.
func (s *snapshotter) begin(w *work, name string, c *check) {
	w.stop()
	w.check, c.sum = c, 0
	c.progress = snapProgress{name, s.host.sys.Elapsed()}
	file, err := s.host.opt.Ports.Disk.Open(name, vfs.Read)
	if err != nil {
		c.end(err)
		return
	}
	c.file = file
	if size, err := file.Size(); err != nil || uint64(size) != c.ref.Bytes {
		c.end(errors.Join(err, errSnapshot))
		return
	}
	s.proceed(c)
}

// proceed verifies the next slice of a file.
func (s *snapshotter) proceed(c *check) {
	if c.file == nil {
		return // it was stopped
	}
	for read := uint64(0); read < sliceBytes; {
		if len(c.chunks) == int(c.ref.Chunks) {
			if !c.matches() {
				c.end(errSnapshot)
				return
			}
			c.end(nil)
			return
		}
		from, to := chunkOf(c.ref, uint32(len(c.chunks)))
		if to-from > maxChunk {
			c.end(errSnapshot)
			return
		}
		c.buf = slices.Grow(c.buf[:0], int(to-from))[:to-from]
		if _, err := c.file.ReadAt(c.buf, int64(from)); err != nil && err != io.EOF {
			c.end(err)
			return
		}
		c.sum = persist.SnapSum(c.sum, c.buf)
		if c.own {
			c.read = crc32.Update(c.read, castagnoli, c.buf)
			s.host.cutBytes.Add(int64(len(c.buf)))
		}
		c.chunks = append(c.chunks, crc32.Checksum(c.buf, castagnoli))
		read += to - from
		c.progress.log(s.host, "still verifying a snapshot", slog.Uint64("bytes", to), slog.Uint64("of", c.ref.Bytes))
		s.host.sys.Yield() // clients must not wait for a whole slice
	}
	s.host.tellSnaps(c)
}

// end closes the file and passes on the result.
func (c *check) end(err error) {
	if c.file != nil {
		c.file.Close()
		c.file = nil
	}
	c.buf = nil // the check of each group stays until the next one
	c.then(c.chunks, err)
}
