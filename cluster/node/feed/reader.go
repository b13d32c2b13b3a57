package feed

import (
	"slices"
	"time"
)

// Server is the program that a replica runs.
type Server uint8

// The servers.
const (
	Redis Server = iota // or a tool that doesn't identify itself
	Valkey
	Duva
	servers
)

// Age is an upper bound on how old a replica's release is. It is only a bound because Redis doesn't report its version.
type Age uint8

// The ages, from the newest releases to the oldest.
const (
	Current               Age = iota // a current release, or a tool
	BeforeExtendedStreams            // possibly Redis before 8.8
	BeforeFieldTTLs                  // possibly Redis before 7.4, or Valkey before 9
)

// Replica holds what a replica has reported through REPLCONF and PSYNC.
type Replica struct {
	Server  Server
	Age     Age
	Host    string
	Port    int    // its listening port, or 0 if unknown
	History string // the id of the stream that it wants to resume
	Next    int64  // the offset of the first byte that it needs
}

// Reader is the position of one replica in a Feed.
type Reader struct {
	History string // the id of the stream
	From    int64  // the offset at which the reader started

	feed    *Feed
	replica Replica

	// These fields are guarded by the feed's mutex.
	at, acked int64
	online    bool          // the replica has loaded its RDB file
	silent    time.Duration // time since the last acknowledgement
	wake      func()        // nil unless the reader is waiting
	err       error         // why the reader was closed, or nil
}

// Read copies the next bytes of the stream to p. If there are none, it returns 0, and wake is called once when more
// arrive or the reader is closed. wake must not block or use the Feed. If the reader is closed, err gives the reason.
func (r *Reader) Read(p []byte, wake func()) (n int, err error) {
	f := r.feed
	f.mu.Lock()
	defer f.mu.Unlock()
	if r.err != nil {
		return 0, r.err
	}
	p = p[:min(int64(len(p)), f.end-r.at)]
	for n < len(p) {
		at := r.at - f.first + int64(n)
		n += copy(p[n:], f.blocks[at/blockBytes][at%blockBytes:])
	}
	r.at += int64(n)
	if n == 0 {
		r.wake = wake
	}
	return n, nil
}

func (r *Reader) notify() {
	if r.wake != nil {
		r.wake()
		r.wake = nil
	}
}

// Acknowledge records that the replica has applied the stream up to offset.
func (r *Reader) Acknowledge(offset int64) {
	r.feed.mu.Lock()
	defer r.feed.mu.Unlock()
	r.acked, r.online, r.silent = max(r.acked, min(offset, r.at)), true, 0
}

// Close closes the reader. If it is called more than once, the first cause is kept.
func (r *Reader) Close(cause error) {
	r.feed.mu.Lock()
	defer r.feed.mu.Unlock()
	r.close(cause)
}

func (r *Reader) close(cause error) {
	if r.err != nil {
		return
	}
	f := r.feed
	r.err = cause
	r.notify()
	f.readers = slices.DeleteFunc(f.readers, func(other *Reader) bool { return other == r })
	if !r.online || cause == ErrSlow {
		f.failure = Failure{Replica: r.replica, Cause: cause}
	}
}
