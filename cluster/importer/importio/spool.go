package importio

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
)

const (
	spoolFileBytes = 256 << 20 // size at which a Spool starts a new file, so that old ones can be deleted
	maxIdleSpool   = 64 << 20  // disk space that an empty Spool may keep
)

var errSpool = errors.New("dir has no room for more: free some space, or choose a time with fewer writes")

// TempFile is a private temporary file. Where the system allows, it is unlinked at once, so that a crash leaves nothing
// behind.
type TempFile struct{ *os.File }

// NewTempFile creates a TempFile in dir.
func NewTempFile(dir string) (TempFile, error) {
	f, err := os.CreateTemp(dir, "import-*.tmp")
	if err == nil {
		_ = os.Remove(f.Name()) // fails on some systems while the file is open, so Remove tries again
	}
	return TempFile{f}, err
}

// Remove closes and deletes the file.
func (f TempFile) Remove() {
	_ = f.Close()
	_ = os.Remove(f.Name())
}

// Spool is a byte queue backed by temporary files. It buffers a replication stream while the dump is being loaded. It
// is safe for concurrent use.
type Spool struct {
	dir       string
	fits      func(waiting int64) bool
	fileBytes int64

	mu      sync.Mutex
	more    sync.Cond   // wakes a blocked Read
	files   []spoolFile // oldest first
	waiting int64       // number of unread bytes
	allowed int64       // bytes that may be written before fits is called again
	woken   bool        // see wake
	closed  bool
}

type spoolFile struct {
	TempFile
	read, written int64
}

// NewSpool returns an empty Spool. About once per MB written, the Spool calls fits with the number of unread bytes that
// it would then hold, and rejects the write if fits returns false.
func NewSpool(dir string, fits func(waiting int64) bool) *Spool {
	s := &Spool{dir: dir, fits: fits, fileBytes: spoolFileBytes}
	s.more.L = &s.mu
	return s
}

// Write implements io.Writer. It writes all of b or nothing.
func (s *Spool) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := int64(len(b))
	switch {
	case s.closed:
		return 0, net.ErrClosed
	case n == 0:
		return 0, nil
	case n <= s.allowed:
		s.allowed -= n
	case !s.fits(s.waiting + n):
		return 0, errSpool
	default:
		s.allowed = 1 << 20
	}
	if err := s.grow(); err != nil {
		return 0, err
	}
	f := &s.files[len(s.files)-1]
	if _, err := f.WriteAt(b, f.written); err != nil {
		return 0, err
	}
	f.written += n
	s.waiting += n
	s.more.Signal()
	return len(b), nil
}

// grow adds a file, unless the last one has room.
func (s *Spool) grow() error {
	if len(s.files) > 0 && s.files[len(s.files)-1].written < s.fileBytes {
		return nil
	}
	f, err := NewTempFile(s.dir)
	if err == nil {
		s.files = append(s.files, spoolFile{TempFile: f})
	}
	return err
}

// Read implements io.Reader. It blocks until there are bytes to read or wake is called, and returns io.EOF after Close.
func (s *Spool) Read(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.waiting == 0 && !s.closed && !s.woken {
		s.more.Wait()
	}
	if s.closed {
		return 0, io.EOF
	}
	s.woken = false
	if s.waiting == 0 {
		return 0, nil
	}
	f := &s.files[0]
	n, err := f.ReadAt(b[:min(int64(len(b)), f.written-f.read)], f.read)
	f.read += int64(n)
	s.waiting -= int64(n)
	switch {
	case f.read < f.written:
	case len(s.files) > 1 || f.written > maxIdleSpool:
		f.Remove()
		s.files = s.files[1:]
	default:
		f.read, f.written = 0, 0
	}
	return n, err
}

// wake makes the current or next Read return even if there are no bytes.
func (s *Spool) wake() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.woken = true
	s.more.Signal()
}

// Len returns the number of unread bytes.
func (s *Spool) Len() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.waiting
}

// Close deletes the files.
func (s *Spool) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.files {
		f.Remove()
	}
	s.files, s.closed = nil, true
	s.more.Broadcast()
}
