package watchqueue

import (
	"slices"
	"time"
)

// TickPeriod is the interval between calls to Table.Tick.
const TickPeriod = 20 * time.Millisecond

// Limits of a Table. A client waits in at most one queue, so the queues' lengths are bounded by the number of clients.
const (
	maxTurn   = 100 * time.Millisecond // the next turn then starts, even if the key is still watched
	maxWait   = 500 * time.Millisecond // the client then proceeds without a turn
	lifetime  = time.Second            // a queue closes after this long without a remote client
	maxUnused = 3                      // a queue closes after this many consecutive turns with no write
	maxKeys   = 1024                   // additional keys get no queue
)

// Key identifies a key. Keys with the same hash share a queue.
type Key struct {
	DB   int
	Hash uint64
}

// Client is the sender of a WATCH.
type Client struct {
	ID     int64 // must not be 0
	Remote bool
	Resume func() // ends the wait; must not call back into the Table
}

// Table holds the queues for one actor's keys. The zero value is an empty table.
type Table struct {
	byKey map[Key]*queue
	all   []*queue // in creation order, to keep simulations deterministic
}

type queue struct {
	key     Key
	until   time.Duration
	holder  int64         // the client whose turn it is; if 0, no one is waiting either
	since   time.Duration // when the current turn started
	unused  int           // consecutive turns that did not modify the key
	waiting []waiter
}

type waiter struct {
	Client
	since time.Duration
}

// Len returns the number of queues.
func (t *Table) Len() int { return len(t.all) }

// Has reports whether key has an open queue.
func (t *Table) Has(key Key, now time.Duration) bool {
	c := t.byKey[key]
	return c != nil && now < c.until
}

// Holds reports whether it is client's turn for key.
func (t *Table) Holds(key Key, client int64) bool {
	c := t.byKey[key]
	return c != nil && c.holder == client
}

// Begin opens or extends the queue for key. Call it when a change to key has aborted a remote client's transaction.
func (t *Table) Begin(key Key, now time.Duration) {
	if c := t.byKey[key]; c != nil {
		c.until = now + lifetime
		return
	}
	if len(t.all) == maxKeys {
		return
	}
	if t.byKey == nil {
		t.byKey = map[Key]*queue{}
	}
	c := &queue{key: key, until: now + lifetime}
	t.byKey[key], t.all = c, append(t.all, c)
}

// Wait reports whether client must wait before it watches key. If so, a later call to one of the Table's methods
// invokes Resume. A client that holds a turn must not ask for another, or two clients could end up waiting for each
// other.
func (t *Table) Wait(key Key, client Client, now time.Duration) bool {
	if !t.Has(key, now) {
		return false
	}
	c := t.byKey[key]
	if client.Remote {
		c.until = now + lifetime
	}
	if c.holder == 0 {
		c.holder, c.since = client.ID, now
		return false
	}
	c.waiting = append(c.waiting, waiter{client, now})
	return true
}

// Leave records that client is no longer watching key. changed indicates whether the key was modified after its WATCH.
func (t *Table) Leave(key Key, client int64, changed bool, now time.Duration) {
	if t.Holds(key, client) {
		t.byKey[key].endTurn(changed, now)
	}
}

// Tick enforces the time limits and deletes closed queues.
func (t *Table) Tick(now time.Duration) {
	t.all = slices.DeleteFunc(t.all, func(c *queue) bool {
		if c.holder != 0 && now-c.since >= maxTurn {
			c.endTurn(false, now)
		}
		for len(c.waiting) > 0 && now-c.waiting[0].since >= maxWait {
			c.resumeFirst()
		}
		if now < c.until {
			return false
		}
		c.end()
		delete(t.byKey, c.key)
		return true
	})
}

// endTurn passes the turn to the next client, or closes the queue after maxUnused turns without a write.
func (c *queue) endTurn(changed bool, now time.Duration) {
	c.holder = 0
	c.unused++
	if changed {
		c.unused = 0
	}
	switch {
	case c.unused == maxUnused:
		c.end()
	case len(c.waiting) > 0:
		c.holder, c.since = c.waiting[0].ID, now
		c.resumeFirst()
	}
}

// end closes the queue and resumes all waiting clients.
func (c *queue) end() {
	for len(c.waiting) > 0 {
		c.resumeFirst()
	}
	*c = queue{key: c.key}
}

func (c *queue) resumeFirst() {
	c.waiting[0].Resume()
	c.waiting[0] = waiter{}
	c.waiting = c.waiting[1:]
}
