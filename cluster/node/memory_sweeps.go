package node

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"duva/cluster/internal/ledger"
)

// A sweep learns its size only while it lists its keys, and its result must not depend on other sweeps. So the ledger
// has a number of turns, each with the whole room of a sweep. A sweep that finds no free turn begins with a small
// allowance. If it outgrows that, it drops its lists, waits for a turn, and begins again.

// stalledSweep is the time without a step after which a sweep no longer keeps others waiting. Its client may have
// stopped reading earlier replies.
const stalledSweep = 30 * time.Second

// sweeps has the sweeps under way, at most one for each client.
type sweeps struct {
	bytes atomic.Int64 // ledger.Sweeps

	mu       sync.Mutex // may be taken under pauses.mu
	byClient map[int64]*sweepBooking
	turns    []*sweepBooking // those that have a turn
	waiting  []*sweepBooking // in the order of their arrival
}

// sweepBooking is the sweep of one client.
type sweepBooking struct {
	client  int64
	bytes   int64
	stepped time.Duration // the time of its last booking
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
	s.bytes, s.stepped = bytes, m.node.sys.Elapsed()
	for _, large := range all.turns {
		if large == s {
			return room, 0
		}
		others -= large.bytes
	}
	return room, ledger.SweepAllowance(others)
}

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

// passTurns gives the free turns to the waiting sweeps, and wakes their clients. It also runs once a second.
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

// admit fills a number of turns with waiting sweeps, and returns their clients.
func (all *sweeps) admit(turns int, now time.Duration) (clients []int64) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, s := range all.turns {
		if now-s.stepped < stalledSweep {
			turns--
		}
	}
	for len(clients) < turns && len(all.waiting) > 0 {
		s := all.waiting[0]
		s.stepped = now
		all.waiting = all.waiting[1:]
		all.turns = append(all.turns, s)
		clients = append(clients, s.client)
	}
	return clients
}

// remove ends the sweep of a client, and reports whether it had one.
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

// awaitSweepTurn adds the client to those that passTurns wakes. It returns false if its sweep has got a turn meanwhile.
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
