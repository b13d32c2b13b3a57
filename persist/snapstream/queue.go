package snapstream

import (
	"errors"
	"io"
	"sync"
	"sync/atomic"
)

var (
	// ErrWait means that the call must be retried when Queue.Notify fires.
	ErrWait = errors.New("the next bytes of the snapshot have not arrived")

	errClosed = errors.New("the transfer of the snapshot was given up")
)

// Queue holds the unread chunks of a stream. The writer must limit their number by checking Len. All methods are safe
// for concurrent use.
type Queue struct {
	Buffered *atomic.Int64 // a shared counter, to which the size of the queued chunks is added
	Taken    func()        // called after each chunk that is read before Complete, and on each Close

	mu       sync.Mutex
	chunks   [][]byte
	turn     int // chunks read since the last ErrWait
	complete bool
	closed   bool
	wake     func() // see Notify
}

// turnChunks is the number of chunks after which Read returns ErrWait even if more are queued, so that concurrent
// streams take turns. It does not apply after Complete.
const turnChunks = 8

// Add appends a chunk, which must not be modified afterwards. A closed Queue drops it.
func (q *Queue) Add(chunk []byte) {
	q.change(func() {
		if !q.closed && len(chunk) > 0 {
			q.chunks = append(q.chunks, chunk)
			q.Buffered.Add(int64(len(chunk)))
		}
	})
}

// Complete marks the stream as finished and valid. Until then, the Queue holds back its last chunk, so that a load
// cannot succeed prematurely.
func (q *Queue) Complete() { q.change(func() { q.complete = true }) }

// Close drops all chunks, and makes Read fail.
func (q *Queue) Close() error {
	q.change(func() {
		for _, chunk := range q.chunks {
			q.Buffered.Add(-int64(len(chunk)))
		}
		q.chunks, q.closed = nil, true
	})
	q.Taken()
	return nil
}

// Notify calls wake once, on any goroutine, as soon as Read can proceed.
func (q *Queue) Notify(wake func()) { q.change(func() { q.wake = wake }) }

// change runs f under the lock, and then wakes the reader if it can proceed.
func (q *Queue) change(f func()) {
	var wake func()
	q.mu.Lock()
	f()
	if q.ready() {
		wake, q.wake = q.wake, nil
	}
	q.mu.Unlock()
	if wake != nil {
		wake()
	}
}

func (q *Queue) ready() bool { return q.closed || q.complete || len(q.chunks) > 1 }

// Len returns the number of chunks.
func (q *Queue) Len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.chunks)
}

// Read implements io.Reader. After Complete it never returns ErrWait.
func (q *Queue) Read(p []byte) (int, error) {
	n, taken, err := q.read(p)
	if taken {
		q.Taken()
	}
	return n, err
}

func (q *Queue) read(p []byte) (n int, taken bool, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case q.closed:
		return 0, false, errClosed
	case !q.ready() || !q.complete && q.turn >= turnChunks:
		q.turn = 0
		return 0, false, ErrWait
	case len(q.chunks) == 0:
		return 0, false, io.EOF
	}
	n = copy(p, q.chunks[0])
	q.chunks[0] = q.chunks[0][n:]
	q.Buffered.Add(-int64(n))
	if len(q.chunks[0]) > 0 {
		return n, false, nil
	}
	q.chunks[0] = nil
	q.chunks = q.chunks[1:]
	q.turn++
	return n, !q.complete, nil
}
