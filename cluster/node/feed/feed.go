package feed

import (
	"errors"
	"slices"
	"sync"
)

// Limits bounds a Feed's memory, in bytes.
type Limits struct {
	Backlog int64 // how much of the stream is kept for replicas that reconnect
	Reader  int64 // a reader is closed if it lags by more than both this and Backlog; 0 means no limit
}

// ErrSlow is the error with which a reader is closed when it exceeds Limits.Reader.
var ErrSlow = errors.New("the replica fell further behind than client-output-buffer-limit allows")

const blockBytes = 64 << 10

type block [blockBytes]byte

// Feed is a node's replication stream. The zero value has no history. It is safe for concurrent use.
type Feed struct {
	mu      sync.Mutex
	limits  Limits
	readers []*Reader
	failure Failure
	syncs   Syncs
	history
}

// history is the stream since the last full sync that started while no other replica was connected.
type history struct {
	id         string // empty if there is no history, in which case Append does nothing
	first, end int64  // the offsets at which the data in blocks starts and ends
	blocks     []*block
	spare      *block // the last dropped block, reused so that a full backlog doesn't allocate

	served [servers]bool  // which kinds of server have had a full sync; see also EndForRedis
	since  [servers]int64 // the offset of each kind's first full sync, before which it cannot resume
	oldest Age            // the oldest Age among those replicas
	used   [features]bool
}

// firstOffset is not 0, because some tools take 0 to mean "nothing received" and never acknowledge it.
const firstOffset = 1

// SetLimits replaces the limits.
func (f *Feed) SetLimits(l Limits) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.limits = l
	f.trim()
}

// Attach returns a reader for all future commands. The caller must start its RDB snapshot at the same instant. If there
// is no other reader, a new history starts with the given id.
func (f *Feed) Attach(id string, to Replica) *Reader {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.readers) == 0 {
		f.history = history{id: id, first: firstOffset, end: firstOffset}
	}
	if !f.served[to.Server] {
		f.since[to.Server] = f.end
	}
	f.served[to.Server], f.oldest = true, max(f.oldest, to.Age)
	f.syncs.Full++
	if to.History != "?" {
		f.syncs.Missed++
	}
	return f.add(to, f.end)
}

// Resume returns a reader that continues where the replica left off. It returns nil if that position is not in the
// backlog, or if no server of the replica's kind has had a full sync in this history.
func (f *Feed) Resume(to Replica) *Reader {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.id == "" || to.History != f.id || to.Next <= f.first || to.Next > f.end+1 || !f.served[to.Server] {
		return nil
	}
	if to.Next <= f.since[to.Server] {
		return nil
	}
	r := f.add(to, to.Next-1)
	r.acked, r.online = r.at, true
	f.syncs.Partial++
	return r
}

func (f *Feed) add(to Replica, at int64) *Reader {
	r := &Reader{History: f.id, From: at, feed: f, replica: to, at: at}
	f.readers = append(f.readers, r)
	return r
}

// Append adds commands to the stream, and wakes any waiting readers.
func (f *Feed) Append(commands []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for f.id != "" && len(commands) > 0 {
		at := (f.end - f.first) % blockBytes
		if at == 0 {
			f.grow()
		}
		n := copy(f.blocks[len(f.blocks)-1][at:], commands)
		commands, f.end = commands[n:], f.end+int64(n)
	}
	for _, r := range f.readers {
		r.notify()
	}
}

func (f *Feed) grow() {
	f.trim()
	if f.spare == nil {
		f.spare = new(block)
	}
	f.blocks, f.spare = append(f.blocks, f.spare), nil
}

// trim closes the readers that are too slow, and drops the blocks that nobody needs.
func (f *Feed) trim() {
	needed := f.end - f.limits.Backlog
	for _, r := range slices.Backward(f.readers) {
		if f.limits.Reader != 0 && f.end-r.at > max(f.limits.Reader, f.limits.Backlog) {
			r.close(ErrSlow)
		} else {
			needed = min(needed, r.at)
		}
	}
	for f.first+blockBytes <= needed {
		f.spare, f.blocks[0] = f.blocks[0], nil
		f.blocks, f.first = f.blocks[1:], f.first+blockBytes
	}
}

// Interrupt closes all readers. Their replicas can resume later.
func (f *Feed) Interrupt(cause error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closeAll(cause)
}

// End closes all readers and drops the history, so each replica needs a full sync.
func (f *Feed) End(cause error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closeAll(cause)
	f.history = history{}
}

// EndForRedis is like End for Redis and Valkey replicas, but lets imports by Duva continue.
func (f *Feed) EndForRedis(cause error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, r := range slices.Backward(f.readers) {
		if r.replica.Server != Duva {
			r.close(cause)
		}
	}
	f.served[Redis], f.served[Valkey], f.oldest = false, false, Current
}

// ServesRedis reports whether a Redis or Valkey replica is reading the stream, or could resume it.
func (f *Feed) ServesRedis() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.served[Redis] || f.served[Valkey]
}

func (f *Feed) closeAll(cause error) {
	for len(f.readers) > 0 {
		f.readers[0].close(cause)
	}
}
