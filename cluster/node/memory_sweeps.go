package node

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"duva/cluster/node/ledger"
)

// A sweep is a script that scans a sharded cluster. Its size only becomes known while it lists its keys, and its result
// must not depend on other sweeps. The ledger therefore provides a number of turns, each of which grants a sweep's full
// memory limit. A sweep that finds no free turn starts with a small allowance. If it outgrows that, it drops its lists,
// waits for a turn, and starts over.

// stalledSweep is how long a sweep can go without progress before it stops blocking others. Its client may have stopped
// reading earlier replies.
const stalledSweep = 30 * time.Second

// sweeps tracks the sweeps in progress, at most one per client.
type sweeps struct {
	bytes atomic.Int64 // ledger.Sweeps

	mu       sync.Mutex // may be acquired while holding pauses.mu
	byClient map[int64]*sweepBooking
	turns    []*sweepBooking // the sweeps that hold a turn
	waiting  []*sweepBooking // in arrival order
}

// sweepBooking is the memory reservation of one client's sweep.
type sweepBooking struct {
	client     int64
	bytes      int64
	lastActive time.Duration // when it last called Book or was given a turn
}

// sweepMemory implements session.SweepMemory.
type sweepMemory struct{ node *Node }

func (m sweepMemory) Book(client, bytes int64) (room, allowance int64) {
	all, sheet := &m.node.memory.sweeps, m.node.memory.sheet()
	room, turns := sheet.RoomForSweeps()
	all.mu.Lock()
	defer all.mu.Unlock()
	s := all.byClient[client]
	if s == nil {
		s = &sweepBooking{client: client}
		all.byClient[client] = s
		if len(all.turns) < turns && len(all.waiting) == 0 {
			all.turns = append(all.turns, s)
		}
	}
	others := all.bytes.Add(bytes-s.bytes) - bytes
	s.bytes, s.lastActive = bytes, m.node.sys.Elapsed()
	for _, large := range all.turns {
		if large == s {
			return room, 0
		}
		others -= large.bytes
	}
	return room, ledger.SweepAllowance(others)
}

func (m sweepMemory) ListRoom() int64 { return m.node.memory.sheet().RoomForSweepLists() }

func (m sweepMemory) TakeTurn(client int64) bool {
	all := &m.node.memory.sweeps
	all.mu.Lock()
	if s := all.byClient[client]; !slices.Contains(all.turns, s) && !slices.Contains(all.waiting, s) {
		all.waiting = append(all.waiting, s)
	}
	all.mu.Unlock()
	m.passTurns()
	return all.hasTurn(client)
}

func (m sweepMemory) Release(client int64) {
	if m.node.memory.sweeps.remove(client) {
		m.passTurns()
	}
}

// passTurns gives free turns to waiting sweeps, and wakes their clients. It also runs once per second.
func (m sweepMemory) passTurns() {
	_, turns := m.node.memory.sheet().RoomForSweeps()
	clients := m.node.memory.sweeps.admit(turns, m.node.sys.Elapsed())
	if len(clients) == 0 {
		return
	}
	p := &m.node.pauses
	p.mu.Lock()
	woken := p.take(func(c *Client) bool { return slices.Contains(clients, c.ID()) })
	p.mu.Unlock()
	wakeAll(woken)
}

// admit gives turns to waiting sweeps until the given number of turns is in use, not counting stalled sweeps. It
// returns the clients of the admitted sweeps.
func (all *sweeps) admit(turns int, now time.Duration) (clients []int64) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, s := range all.turns {
		if now-s.lastActive < stalledSweep {
			turns--
		}
	}
	for len(clients) < turns && len(all.waiting) > 0 {
		s := all.waiting[0]
		s.lastActive = now
		all.waiting = all.waiting[1:]
		all.turns = append(all.turns, s)
		clients = append(clients, s.client)
	}
	return clients
}

// remove ends a client's sweep, and reports whether it had one.
func (all *sweeps) remove(client int64) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	s := all.byClient[client]
	if s == nil {
		return false
	}
	delete(all.byClient, client)
	all.bytes.Add(-s.bytes)
	same := func(other *sweepBooking) bool { return other == s }
	all.turns = slices.DeleteFunc(all.turns, same)
	all.waiting = slices.DeleteFunc(all.waiting, same)
	return true
}

func (all *sweeps) hasTurn(client int64) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	return slices.Contains(all.turns, all.byClient[client])
}

// awaitSweepTurn registers the client to be woken by passTurns. It returns false if its sweep already has a turn.
func (c *Client) awaitSweepTurn() bool {
	p := &c.node.pauses
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.node.memory.sweeps.hasTurn(c.ID()) {
		return false
	}
	p.add(c, 0)
	return true
}
