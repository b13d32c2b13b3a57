package watchqueue

import (
	"slices"
	"time"
)

// TickPeriod is the time between two calls of Table.Tick.
const TickPeriod = 20 * time.Millisecond

// Limits of a Table. A client waits in one queue at most, so the number of clients limits the queues.
const (
	longestTurn = 100 * time.Millisecond // then the next turn begins, although the client still watches the key
	longestWait = 500 * time.Millisecond // then a client continues without a turn
	lifetime    = time.Second            // a queue ends after so long without a remote client
	mostUnused  = 3                      // a queue ends after so many turns in a row without a change of the key
	mostKeys    = 1024                   // further keys get no queue
)

// Key identifies a key. Keys with the same hash share their turns.
type Key struct {
	DB   int
	Hash uint64
}

// Client is the sender of a WATCH.
type Client struct {
	ID     int64 // not 0
	Remote bool
	Resume func() // ends the wait; it must not call the Table
}

// Table has the queues for the keys of one actor. The zero value is empty.
type Table struct {
	byKey map[Key]*queue
	all   []*queue // in the order of their beginning, so that a simulation repeats
}

type queue struct {
	key     Key
	until   time.Duration
	holder  int64         // the client that has the turn; 0: none, and nobody waits
	since   time.Duration // the beginning of this turn
	unused  int           // see mostUnused
	waiting []waiter
}

type waiter struct {
	Client
	since time.Duration
}

// Len returns the number of queues.
func (t *Table) Len() int { return len(t.all) }

// Has reports whether clients take turns for a key.
func (t *Table) Has(key Key, now time.Duration) bool {
	c := t.byKey[key]
	return c != nil && now < c.until
}

// Holds reports whether a client has the turn for a key.
func (t *Table) Holds(key Key, client int64) bool {
	c := t.byKey[key]
	return c != nil && c.holder == client
}

// Begin notes that a change of a key has made the transaction of a remote client fail.
func (t *Table) Begin(key Key, now time.Duration) {
	if c := t.byKey[key]; c != nil {
		c.until = now + lifetime
		return
	}
	if len(t.all) == mostKeys {
		return
	}
	if t.byKey == nil {
		t.byKey = map[Key]*queue{}
	}
	c := &queue{key: key, until: now + lifetime}
	t.byKey[key], t.all = c, append(t.all, c)
}

// Wait reports whether a client has to wait before it watches a key. If so, a later call of the Table calls Resume.
// A client that has a turn must not ask for another one, or two clients could wait for each other.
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

// Leave notes that a client no longer watches a key. changed reports whether the key has changed since its WATCH.
func (t *Table) Leave(key Key, client int64, changed bool, now time.Duration) {
	if t.Holds(key, client) {
		t.byKey[key].endTurn(changed, now)
	}
}

// Tick enforces the limits of time, and deletes the queues that have ended.
func (t *Table) Tick(now time.Duration) {
	t.all = slices.DeleteFunc(t.all, func(c *queue) bool {
		if c.holder != 0 && now-c.since >= longestTurn {
			c.endTurn(false, now)
		}
		for len(c.waiting) > 0 && now-c.waiting[0].since >= longestWait {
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

// endTurn passes the turn to the next client.
func (c *queue) endTurn(changed bool, now time.Duration) {
	c.holder = 0
	c.unused++
	if changed {
		c.unused = 0
	}
	switch {
	case c.unused == mostUnused:
		c.end()
	case len(c.waiting) > 0:
		c.holder, c.since = c.waiting[0].ID, now
		c.resumeFirst()
	}
}

// end lets all clients continue.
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
