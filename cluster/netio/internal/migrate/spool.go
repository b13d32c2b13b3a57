package migrate

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
)

const (
	mostSpooled = 16 << 30 // bytes of the stream that may wait; beyond that the import fails
	keptSpool   = 64 << 20 // bytes of disk that an empty spool may occupy
)

var errSpool = errors.New("the source writes faster than this server can follow: 16 GB of its commands wait")

// TempFile is a file that nobody else sees. It disappears at the end of the process at the latest.
type TempFile struct{ *os.File }

// NewTempFile creates a file in a directory.
func NewTempFile(dir string) (TempFile, error) {
	f, err := os.CreateTemp(dir, "import-*.tmp")
	if err == nil {
		_ = os.Remove(f.Name()) // some systems refuse this while the file is open: see Remove
	}
	return TempFile{f}, err
}

// Remove closes and deletes the file.
func (f TempFile) Remove() {
	_ = f.Close()
	_ = os.Remove(f.Name())
}

// spool is a queue of bytes in a file. So the source can send its stream while the dump is still being loaded: it would
// disconnect an import that does not read.
type spool struct {
	mu            sync.Mutex
	more          sync.Cond // there are bytes to read, or the spool is closed
	file          TempFile
	read, written int64 // positions in the file
	closed        bool
}

func newSpool(dir string) (*spool, error) {
	f, err := NewTempFile(dir)
	if err != nil {
		return nil, err
	}
	s := &spool{file: f}
	s.more.L = &s.mu
	return s, nil
}

// Write implements io.Writer.
func (s *spool) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.closed:
		return 0, net.ErrClosed
	case s.written-s.read+int64(len(b)) > mostSpooled:
		return 0, errSpool
	}
	n, err := s.file.WriteAt(b, s.written)
	s.written += int64(n)
	s.more.Signal()
	return n, err
}

// Read implements io.Reader. It waits for bytes. After close it returns io.EOF.
func (s *spool) Read(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.read == s.written && !s.closed {
		s.more.Wait()
	}
	if s.closed {
		return 0, io.EOF
	}
	n, err := s.file.ReadAt(b[:min(int64(len(b)), s.written-s.read)], s.read)
	if s.read += int64(n); s.read == s.written && err == nil {
		if s.written > keptSpool {
			err = s.file.Truncate(0)
		}
		s.read, s.written = 0, 0
	}
	return n, err
}

func (s *spool) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.closed {
		s.closed = true
		s.file.Remove()
		s.more.Broadcast()
	}
}
