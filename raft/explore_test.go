package raft

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

var exploreStates = flag.Int("explore.states", 20_000, "how many states the explorer visits, for all its beginnings together")

// The explorer visits all states that a group of three can reach, breadth first, with the shipped code. In each state
// any message on its way may arrive next or never, and any disk may finish its oldest Save. Within a budget a node
// may also time out, receive a proposal, remove a member, or crash and restart with any content that its disk may
// have.
//
// To keep the number of states small, time passes only with a timeout, by one second for all nodes. Pre-votes are
// answered at once, and heartbeats are lost. TestChaos covers the rest. For leases, time may also pass in shorter ticks,
// and the clocks drift.
type budget struct{ timeouts, proposals, changes, crashes, transfers, ticks int }

// place is a node. It is copied when it steps, and otherwise shared between states.
type place struct {
	m      *Machine
	disk   image
	saves  []*Save
	unsent []Outgoing
	life   uint64
}

// cosmos is a state of the search.
type cosmos struct {
	nodes   [3]*place
	wire    []Message
	now     Time
	left    budget
	leases  bool    // the followers ask for them
	leaders string  // "term:replica/life" of every leader seen
	chains  []link  // hashes of the longest committed log, [i-1]: up to entry i
	owned   [3]bool // nodes[i] is not shared with the previous state
	trail   *trail
}

// An act is one possible next event. A trail is the way to a state.
type (
	act struct {
		what action
		i, k uint8 // node; message, member or number of Saves
	}
	trail struct {
		act  act
		from *trail
	}
	action uint8
)

const (
	deliver action = iota
	finish
	propose
	remove
	handOver
	tick
	timeout
	crash
)

// link is a committed entry: the hash of the log up to it, and the term in which its commit was first seen.
type link struct {
	chain uint64
	term  Term
}

type explorer struct {
	t      *testing.T
	seen   map[uint64]struct{}
	queue  []*cosmos
	labels map[string]int
	out    Output
	start  *cosmos
}

var exploreConfig = Options{ElectionMin: 200 * Millisecond, ElectionMax: 200 * Millisecond, Window: 1,
	OutcomeTimeout: Never / 2, DiskStall: Never / 2, Guards: true, Lease: true, Release: 1}

func (x *explorer) begin(left budget) *cosmos {
	c := &cosmos{now: 1000 * Millisecond, left: left}
	ids := []NodeID{nodeID(0), nodeID(1), nodeID(2)}
	for i := range c.nodes {
		disk := image{self: ReplicaID(i + 1), floor: Origin(ReplicaID(i+1), ids...)}
		c.nodes[i] = &place{disk: disk, life: 1}
		c.nodes[i].m = x.boot(c, i, c.nodes[i])
	}
	return c
}

func (x *explorer) boot(c *cosmos, i int, p *place) *Machine {
	idle := 500 * Millisecond
	if c.leases { // they rely on a new process refusing votes at first
		idle = 0
	}
	return New(exploreConfig, p.disk.boot(Boot{Now: c.clock(i) - idle, Fence: testFence, Node: nodeID(i), Life: p.life}))
}

// clock returns the time of a node. Those of nodes 0 and 2 drift apart as fast as leases allow.
func (c *cosmos) clock(i int) Time { return c.now + c.now/1000*Time(5-5*i) }

// own copies node i of c if it is shared with the previous state.
func (c *cosmos) own(i int) *place {
	if !c.owned[i] {
		p := *c.nodes[i]
		p.m = p.m.Clone()
		p.saves, p.unsent = slices.Clip(p.saves), slices.Clip(p.unsent)
		c.nodes[i], c.owned[i] = &p, true
	}
	return c.nodes[i]
}

func (x *explorer) step(c *cosmos, i int, in Input) {
	p := c.own(i)
	p.m.Step(c.clock(i), &in, &x.out)
	out := &x.out
	if out.Halt != nil {
		x.fail(c, "n%d halts: %v", i, out.Halt.Kind)
	}
	if p.m.halting() {
		x.fail(c, "n%d sets its state aside: %v", i, p.m.custody.halt.Kind)
	}
	if out.Save != nil {
		p.saves = append(p.saves, out.Save.Clone())
	}
	x.checkFollowerLeases(c)
	var quick []Message
	for k := range out.Send {
		o := &out.Send[k]
		switch m := o.Message.Clone(); {
		case m.Kind == MsgHeartbeat || m.Kind == MsgHeartbeatResp:
		case m.Kind == MsgPreVote || m.Kind == MsgPreVoteResp:
			quick = append(quick, m)
		default:
			p.unsent = append(p.unsent, Outgoing{To: o.To, Message: m, After: o.After})
		}
	}
	apply := out.Apply
	if apply.From != apply.To {
		x.committed(c, i, apply)
		x.step(c, i, Input{Kind: InApplied, Applied: apply.To})
	}
	if p.m.role == Leader {
		x.leads(c, p)
	}
	if c.left.crashes == 0 { // without further crashes the order of unfinished Saves does not matter
		for len(p.saves) > 0 {
			x.saved(c, i)
		}
	}
	x.release(c, p)
	for _, m := range quick {
		x.step(c, int(m.To)-1, Input{Kind: InReceive, Receive: m})
	}
}

func (x *explorer) release(c *cosmos, p *place) {
	var rest []Outgoing
	for _, o := range p.unsent {
		if o.After > p.m.disk.saved {
			rest = append(rest, o)
		} else if o.Message.Kind != MsgGone {
			c.wire = append(c.wire, o.Message)
		}
	}
	p.unsent = rest
}

// saved makes the oldest Save of node i durable.
func (x *explorer) saved(c *cosmos, i int) {
	p := c.own(i)
	s := p.saves[0]
	p.saves = p.saves[1:]
	p.disk = p.disk.clone()
	p.disk.apply(s)
	x.step(c, i, Input{Kind: InSaved, Saved: s.Seq})
}

// leads checks that a term has one leader, and that the leader has all committed entries.
func (x *explorer) leads(c *cosmos, p *place) {
	who := fmt.Sprintf(" %d:%d/%d ", p.m.term, p.m.self, p.life)
	if strings.Contains(c.leaders, who) {
		return
	}
	if strings.Contains(c.leaders, fmt.Sprintf(" %d:", p.m.term)) {
		x.fail(c, "%s leads, and before it %s", who, c.leaders)
	}
	for k, l := range c.chains {
		if l.term >= p.m.term || l.chain == 0 {
			continue // committed after this election, or its hash is not known
		}
		if got, ok := p.m.log.chain(Index(k + 1)); Index(k+1) >= p.m.log.last || ok && got != l.chain {
			x.fail(c, "%s leads without entry %d, which was committed in term %d", who, k+1, l.term)
		}
	}
	c.leaders += who
}

// committed checks that all nodes apply the same entries.
func (x *explorer) committed(c *cosmos, i int, s Span) {
	m := c.nodes[i].m
	for k := s.From + 1; k <= s.To; k++ {
		chain, ok := m.log.chain(k)
		switch {
		case !ok: // older than this life
		case k > Index(len(c.chains)) || c.chains[k-1].chain == 0:
			c.chains = slices.Clone(c.chains)
			for Index(len(c.chains)) < k {
				c.chains = append(c.chains, link{}) // committed too, but its hash is not known yet
			}
			c.chains[k-1] = link{chain, m.term}
		case c.chains[k-1].chain != chain:
			x.fail(c, "n%d applies another entry %d than was applied before", i, k)
		}
	}
	x.labels[fmt.Sprint("committed ", min(4, s.To))]++
}

// fail logs the way to c and ends the test.
func (x *explorer) fail(c *cosmos, format string, args ...any) {
	var way []act
	for at := c.trail; at != nil; at = at.from {
		way = append(way, at.act)
	}
	slices.Reverse(way)
	for d, i := x.start, 0; i < len(way); i++ {
		x.t.Log(d.describe(way[i]))
		if i < len(way)-1 {
			d = x.apply(d, way[i])
		}
	}
	for i, p := range c.nodes {
		x.t.Logf("n%d %+v disk %+v", i, p.m.View(), p.disk.hard)
	}
	x.t.Fatalf(format, args...)
}

func (c *cosmos) describe(a act) string {
	switch a.what {
	case deliver:
		return show(&c.wire[a.k])
	case remove:
		return fmt.Sprintf("n%d removes %d", a.i, c.nodes[a.i].m.config().Members[a.k].Replica)
	case crash:
		return fmt.Sprintf("n%d crashes, %d of %d unfinished saves are found", a.i, a.k, len(c.nodes[a.i].saves))
	}
	return fmt.Sprintf("n%d %s", a.i, [...]string{finish: "finishes a save", propose: "proposes", timeout: "times out",
		handOver: "transfers", tick: "wakes after a tick"}[a.what])
}

func (c *cosmos) hash() uint64 {
	h := digest(1)
	for _, p := range c.nodes {
		h.add(p.m.Hash(), p.disk.hash(), p.life, uint64(len(p.saves)))
		for _, s := range p.saves {
			h.add(uint64(s.Seq), uint64(s.Hard.Term), uint64(s.Hard.Vote), uint64(s.Hard.Last), s.Hard.Chain)
		}
		for i := range p.unsent {
			h.add(uint64(p.unsent[i].After), hashMessage(&p.unsent[i].Message))
		}
	}
	wire := uint64(0)
	for i := range c.wire { // their order does not matter
		wire += hashMessage(&c.wire[i])
	}
	h.add(wire, uint64(c.now), uint64(len(c.chains)), uint64(c.left.timeouts), uint64(c.left.proposals), uint64(c.left.changes), uint64(c.left.crashes))
	h.add(uint64(c.left.transfers), uint64(c.left.ticks))
	h.bytes([]byte(c.leaders))
	for _, l := range c.chains {
		h.add(l.chain, uint64(l.term))
	}
	return uint64(h)
}

func (d *image) hash() uint64 {
	return mix(mix(uint64(d.hard.Term)<<32^uint64(d.hard.Vote), d.hard.Chain), uint64(d.hard.Commit)<<32^uint64(d.self))
}

func hashMessage(m *Message) uint64 {
	h := digest(uint64(m.Kind))
	h.add(uint64(m.From), uint64(m.To), m.Life, uint64(m.Term), uint64(m.Round), uint64(m.Prev), uint64(m.PrevTerm), m.Chain, uint64(m.Commit), uint64(m.Match), uint64(m.Force))
	h.flags(m.Granted && m.Kind != MsgHeartbeat && m.Kind != MsgHeartbeatResp) // there it has no effect on a replica
	for i := range m.Entries {
		h.add(NextChain(0, &m.Entries[i]))
	}
	for _, r := range m.Runs {
		h.add(uint64(r.Term), uint64(r.First))
	}
	return uint64(h)
}

// dead reports whether m is an answer that its receiver will ignore.
func (c *cosmos) dead(m *Message) bool {
	to := c.nodes[m.To-1].m
	switch m.Kind {
	case MsgVoteResp:
		return m.Term < to.term || m.Term == to.term && to.role != Candidate
	case MsgAppendResp:
		return m.Term < to.term || m.Term == to.term && to.role != Leader
	}
	return false
}

func (x *explorer) push(c *cosmos) {
	if slices.ContainsFunc(c.wire, func(m Message) bool { return c.dead(&m) }) {
		c.wire = slices.DeleteFunc(slices.Clone(c.wire), func(m Message) bool { return c.dead(&m) })
	}
	h := c.hash()
	if _, ok := x.seen[h]; !ok {
		x.seen[h] = struct{}{}
		x.queue = append(x.queue, c)
	}
}

// acts returns all possible next events.
func (c *cosmos) acts() (all []act) {
	for k := range c.wire {
		all = append(all, act{deliver, uint8(c.wire[k].To - 1), uint8(k)})
	}
	for n, p := range c.nodes {
		i, leads := uint8(n), p.m.role == Leader
		if len(p.saves) > 0 {
			all = append(all, act{finish, i, 0})
		}
		if leads && c.left.proposals > 0 {
			all = append(all, act{propose, i, 0})
		}
		for k := range p.m.config().Members {
			if leads && c.left.changes > 0 && p.m.settled() {
				all = append(all, act{remove, i, uint8(k)})
			}
		}
		if leads && c.left.transfers > 0 {
			all = append(all, act{handOver, i, 0})
		}
		if c.left.ticks > 0 {
			all = append(all, act{tick, i, 0})
		}
		if !leads && c.left.timeouts > 0 {
			all = append(all, act{timeout, i, 0})
		}
		for k := 0; c.left.crashes > 0 && k <= len(p.saves); k++ {
			all = append(all, act{crash, i, uint8(k)})
		}
	}
	return all
}

// apply returns the state after a.
func (x *explorer) apply(c *cosmos, a act) *cosmos {
	d := *c
	d.owned, d.trail = [3]bool{}, &trail{a, c.trail}
	d.wire = slices.Clip(c.wire)
	i := int(a.i)
	p := d.own(i)
	switch a.what {
	case deliver:
		d.wire = slices.Delete(slices.Clone(c.wire), int(a.k), int(a.k)+1)
		x.step(&d, i, Input{Kind: InReceive, Receive: c.wire[a.k].Clone()})
	case finish:
		x.saved(&d, i)
	case propose:
		d.left.proposals--
		data := []byte{byte(d.left.proposals)}
		x.step(&d, i, Input{Kind: InPropose, Propose: []Proposal{{ID: 1, Data: data, Sum: crc32c(data)}}})
	case remove:
		d.left.changes--
		id := p.m.config().Members[a.k].Replica
		x.step(&d, i, Input{Kind: InChange, Change: Change{1, p.m.config().Version, Remove, id, NodeID{}}})
	case handOver:
		d.left.transfers--
		x.step(&d, i, Input{Kind: InTransfer, Transfer: Transfer{ID: 1}})
	case tick:
		d.left.ticks--
		d.now += 99 * Millisecond // two of them end just after the leader's lease
		x.step(&d, i, Input{Kind: InWake})
	case timeout:
		d.left.timeouts--
		d.now += 1000 * Millisecond
		x.step(&d, i, Input{Kind: InWake})
	case crash:
		x.crash(&d, i, int(a.k))
	}
	return &d
}

// crash restarts node i with a disk that contains k of its unfinished Saves.
func (x *explorer) crash(c *cosmos, i, k int) {
	c.left.crashes--
	p := c.nodes[i]
	if k < len(p.saves) {
		x.labels["a save was lost"]++
	}
	p.disk = p.disk.clone()
	for _, s := range p.saves[:k] {
		p.disk.apply(s)
	}
	p.saves, p.unsent = nil, nil
	p.life++
	p.m = x.boot(c, i, p)
}

// search visits at most n states, beginning at c.
func (x *explorer) search(c *cosmos, n int) (visited, depth int) {
	x.seen, x.queue, x.start = map[uint64]struct{}{}, nil, c
	x.push(c)
	for ; len(x.queue) > 0 && visited < n; visited++ {
		c := x.queue[0]
		x.queue[0], x.queue = nil, x.queue[1:]
		for _, a := range c.acts() {
			x.push(x.apply(c, a))
		}
		if visited == n-1 || len(x.queue) == 0 {
			for at := c.trail; at != nil; at = at.from {
				depth++
			}
		}
	}
	return visited, depth
}

// led returns the state in which node 0 leads and all nodes know that its first entry is committed.
func (x *explorer) led(left budget) *cosmos {
	c := x.begin(budget{})
	x.step(c, 0, Input{Kind: InWake})
	x.quiet(c)
	c.left = left
	return c
}

// quiet delivers all messages.
func (x *explorer) quiet(c *cosmos) {
	for len(c.wire) > 0 {
		m := c.wire[0]
		c.wire = c.wire[1:]
		x.step(c, int(m.To)-1, Input{Kind: InReceive, Receive: m})
	}
}

func TestExplorer(t *testing.T) {
	simtest.Slow(t)
	x := &explorer{t: t, labels: map[string]int{}}
	beginnings := []struct {
		name  string
		start *cosmos
	}{
		{"two elections from nothing", x.begin(budget{timeouts: 2})},
		{"an election from nothing, one crash", x.begin(budget{timeouts: 2, crashes: 1})},
		{"a leader, two entries, two elections", x.led(budget{timeouts: 2, proposals: 2})},
		{"a leader, two entries, one crash, an election", x.led(budget{timeouts: 1, proposals: 2, crashes: 1})},
		{"a leader, a member less, an entry, an election", x.led(budget{timeouts: 1, proposals: 1, changes: 1})},
		{"a leader, a member less, one crash, an election", x.led(budget{timeouts: 1, changes: 1, crashes: 1})},
	}
	for i, left := 0, *exploreStates; i < len(beginnings); i++ {
		b := beginnings[i]
		n, depth := x.search(b.start, left/(len(beginnings)-i))
		left -= n
		t.Logf("%s: %d states, %d steps deep, all: %v", b.name, n, depth, len(x.queue) == 0)
	}
	assert.NotZero(t, x.labels["a save was lost"])
	assert.NotZero(t, x.labels["committed 3"])
	t.Log(x.labels)
}

// TestExplorerWalks follows random paths through the same states, deeper than the search can.
func TestExplorerWalks(t *testing.T) {
	simtest.Slow(t)
	x := &explorer{t: t, labels: map[string]int{}}
	for seed := range uint64(*exploreStates / 20) {
		r := rand.New(rand.NewPCG(seed, 4))
		c := x.begin(budget{timeouts: 3, proposals: 3, changes: 1, crashes: 2})
		x.start = c
		for range 120 {
			acts := c.acts()
			if len(acts) == 0 {
				break
			}
			if a := acts[r.IntN(len(acts))]; a.what < timeout || r.IntN(8) == 0 { // faults are rare, or the group would make no progress
				c = x.apply(c, a)
			}
		}
	}
	t.Log(x.labels)
	assert.Greater(t, x.labels["committed 3"], 50)
}
