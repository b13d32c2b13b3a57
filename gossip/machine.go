package gossip

import (
	"net/netip"
	"time"
)

// Time is a reading of the caller's monotonic clock, with any origin, or an interval.
type Time = time.Duration

// ID identifies a node for ever. Packets carry its first 8 bytes, so these must differ between the members of a cluster.
type ID [20]byte

func (id ID) short() uint64 { return be.Uint64(id[:8]) }

// Options describe this run of this node.
type Options struct {
	ID      ID
	Life    uint32 // the number of the run. It is on disk before the first packet, and greater than all before
	Salt    uint32 // random
	Cluster string // the id of the cluster
	Secret  []byte // of the cluster; empty: none
	Period  Time   // between two beats, with up to 24 members
	TTL     Time   // a member that is silent for this time is dead; at least three periods
}

// Member is a node of the topology.
type Member struct {
	ID      ID
	Life    uint32         // the greatest one that is known
	Address netip.AddrPort // for packets; invalid: not known
}

// Output lists the actions that the caller must carry out. The caller reuses one Output: each call overwrites it.
type Output struct {
	Packet []byte           // the caller sends it to each address in To
	To     []netip.AddrPort // empty: there is no packet
	Events []Event
	Wake   Time // the latest time for the next call of Tick
}

// Event is a change that the caller should log.
type Event struct {
	Kind           EventKind
	ID             ID
	Address, Other netip.AddrPort // of a Clone: where the two processes run
}

// EventKind is the type of an Event.
type EventKind uint8

const (
	Died     EventKind = 1 + iota // there was no sign of life for the ttl
	Departed                      // the member has announced that it stops
	Returned                      // the member is alive after it had died or departed
	Clone                         // two processes use the same id. It is reported once a second at most
	Silent                        // the member is alive according to its TCP link, but its packets do not arrive. It is reported once for a life
	Crowded                       // the cluster has more members than this package is designed for. It is reported once
)

// State is the state of a member in the view of one node.
type State uint8

const (
	Alive   State = iota
	Suspect       // the member will be dead within two periods
	Dead
	Left // the member announced that it stops
)

const (
	membersMax = 255
	fanOut     = 23      // packets that a node sends in Options.Period, on average, at most: see stretch
	lifeJump   = 1 << 20 // a packet's life may be ahead of the known one by this much. A forged greatest life would shut the member out
	cloneEvery = time.Second
)

// Machine is the failure detector of one node. It is not safe for concurrent use.
type Machine struct {
	opt      Options
	seal     protection
	sealed   uint64             // the number of packets so far
	me       *member            // this node, as the others see it
	others   []*member          // in the order of the topology
	index    map[uint64]*member // all of them, and this node; never iterated, because the order of a map is random
	speaks   bool               // this node is a member, and has not left. Otherwise it sends nothing and declares nobody dead
	left     bool
	crowded  bool // Crowded was reported
	place    int  // of this node in the topology
	period   Time // between its beats
	ttl      Time // see EffectiveTTL
	nextBeat Time
	called   Time   // the time of the last call
	plain    []byte // the last message that was sent, for its memory
}

// member is this node's knowledge of a member.
type member struct {
	Member
	run
	state  State
	seen   Time   // the last sign of life, or the time when the member was added
	beat   uint32 // the number of its latest beat that any member has received
	beatAt Time   // when it sent that
	period Time   // between its beats; 0: not known

	packetAt Time // the last packet, or the time when the member was added
	silent   bool // Silent was reported
	runAt    Time // the earliest time at which a packet of another run is examined
	cloneAt  Time // the earliest time of the next Clone
}

// New returns a machine that knows no members.
func New(opt Options) *Machine {
	m := &Machine{opt: opt, period: opt.Period, seal: newProtection(opt.Cluster, opt.Secret)}
	m.me = &member{Member: Member{ID: opt.ID, Life: opt.Life}}
	m.me.run = m.seal.run(opt.ID.short(), opt.Life, opt.Salt)
	return m
}

// SetMembers replaces the members. It keeps the state of those that stay.
func (m *Machine) SetMembers(now Time, all []Member, out *Output) {
	m.begin(now, out)
	old := m.index
	m.others, m.index, m.speaks = nil, map[uint64]*member{m.opt.ID.short(): m.me}, false
	for _, e := range all {
		if e.ID == m.opt.ID {
			m.place = len(m.others)
			m.speaks, m.me.Address = !m.left, e.Address
			if e.Life > m.opt.Life {
				m.clone(now, m.me, e.Address, out)
			}
			continue
		}
		x := old[e.ID.short()]
		if x == nil {
			x = &member{Member: e, seen: now, beatAt: now, packetAt: now}
		}
		x.Address = e.Address
		x.live(e.Life, now)
		m.others, m.index[e.ID.short()] = append(m.others, x), x
	}
	m.period, m.ttl = m.opt.stretch(len(all)), m.opt.EffectiveTTL(len(all))
	if len(all) > membersMax && !m.crowded {
		m.crowded = true
		out.Events = append(out.Events, Event{Kind: Crowded, ID: m.opt.ID})
	}
	m.end(now, out)
}

// stretch returns the period for a number of members. It grows with them, so that the packets of a node do not.
func (o Options) stretch(members int) Time {
	const longest = time.Minute // a beat states its period in 16 bits
	periods := (members - 1 + fanOut - 1) / fanOut
	return max(o.Period, min(Time(periods)*o.Period, longest))
}

// EffectiveTTL returns the time for which a member of a cluster of the given size may be silent.
func (o Options) EffectiveTTL(members int) Time {
	period := o.stretch(members)
	if period == o.Period {
		return o.TTL
	}
	return max(o.TTL, 5*period)
}

// Tick sends the beats that are due. Call it at Output.Wake.
func (m *Machine) Tick(now Time, out *Output) {
	m.begin(now, out)
	if now >= m.nextBeat {
		// The next beat follows at a multiple of the period. So an idle node can wake up once for this and for other work.
		m.nextBeat = (now + m.period + m.period/2).Truncate(m.period)
		m.me.beat++
		m.send(m.appendBeat(now, m.plain[:0]), out)
	}
	m.end(now, out)
}

// Leave announces that this node stops. It sends nothing afterwards. A member that does not receive the announcement declares this
// node dead after the ttl.
func (m *Machine) Leave(now Time, out *Output) {
	m.begin(now, out)
	m.send(appendLeave(m.plain[:0], m.me), out)
	out.To = append(append(out.To, out.To...), out.To...) // because it may be lost. Members ignore further copies
	m.left, m.speaks = true, false
	m.end(now, out)
}

// Linked reports that bytes of a member have arrived over a TCP link, which has proved the member's life. The caller does so once in
// each period at least.
func (m *Machine) Linked(now Time, id ID, life uint32, out *Output) {
	m.begin(now, out)
	if x := m.index[id.short()]; x != nil && x != m.me {
		if life < x.Life { // a packet has claimed a greater one. If that was true, the next packet repeats it
			x.Life = 0
		}
		x.live(life, now)
		limit := m.limit(x)
		if now-x.seen > limit/2 { // after a pause of either node, the first sign of life may come over TCP
			x.packetAt = now
		}
		if now-x.packetAt > limit && !x.silent && m.speaks { // the others send nothing to a node that is not a member
			x.silent = true
			out.Events = append(out.Events, Event{Kind: Silent, ID: id})
		}
		m.alive(x, now, now, out)
	}
	m.end(now, out)
}

// Receive processes a datagram.
func (m *Machine) Receive(now Time, from netip.AddrPort, datagram []byte, out *Output) {
	m.begin(now, out)
	if m.speaks {
		m.receive(now, from, datagram, out)
	}
	m.end(now, out)
}

func (m *Machine) receive(now Time, from netip.AddrPort, datagram []byte, out *Output) {
	h, ok := m.seal.parse(datagram)
	x := m.index[h.sender]
	if !ok || x == nil || h.life < x.Life || h.life-x.Life > lifeJump {
		return
	}
	r := x.run
	other := h.life != x.Life || h.salt != r.salt || !r.known
	switch {
	case !other && (x == m.me || h.seq <= r.seq): // it is this node's own, or repeated, or came too late to be of use
		return
	case other && now < x.runAt: // the key of a run takes some microseconds to compute, and anybody can claim to be another run
		return
	case other:
		x.runAt = now + m.period/8
		r = m.seal.run(h.sender, h.life, h.salt)
	}
	message, ok := m.seal.open(datagram, &r)
	if !ok {
		return
	}
	if other && (x == m.me || x.known && h.life == x.Life) {
		m.clone(now, x, from, out)
		return
	}
	x.live(h.life, now)
	r.seq = h.seq
	x.run, x.packetAt = r, now
	m.alive(x, now, now, out)
	m.read(now, x, message, out)
}

// begin starts every call. If the last one was more than two periods ago, this node was paused and may have missed packets. Then the
// times of the last signs of life move on by the length of the pause. The time in which this node is not a member counts as a pause
// too, because it receives no packets.
func (m *Machine) begin(now Time, out *Output) {
	out.To, out.Events = out.To[:0], out.Events[:0]
	if pause := now - m.called; pause > 2*m.period || !m.speaks {
		for _, x := range m.others {
			x.seen, x.packetAt = x.seen+pause, x.packetAt+pause
		}
	}
	m.called = now
}

// end finishes every call: it finds the members that have been silent for too long.
func (m *Machine) end(now Time, out *Output) {
	out.Wake = m.nextBeat
	if !m.speaks {
		return
	}
	for _, x := range m.others {
		if x.state >= Dead {
			continue
		}
		expiry := x.seen + m.limit(x)
		switch suspicion := expiry - 2*m.period; {
		case now < suspicion:
			x.state = Alive
			out.Wake = min(out.Wake, suspicion)
		case now < expiry:
			x.state = Suspect
			out.Wake = min(out.Wake, expiry)
		default:
			x.state = Dead
			out.Events = append(out.Events, Event{Kind: Died, ID: x.ID})
		}
	}
}

// limit returns the time for which a member may be silent.
func (m *Machine) limit(x *member) Time { return max(m.ttl, 5*x.period) }

// live starts a greater life of x. That is not a sign of life, because it may come from the topology.
func (x *member) live(life uint32, now Time) {
	if life <= x.Life {
		return
	}
	x.Life, x.run = life, run{}
	x.beat, x.beatAt, x.silent = 0, now, false
	if x.state == Left {
		x.state = Dead
	}
}

// alive records that x lived at the time at. It does not revive a member that has left: only a greater life does.
func (m *Machine) alive(x *member, now, at Time, out *Output) {
	x.seen = max(x.seen, at)
	if x.state == Dead && now < x.seen+m.limit(x) {
		x.state = Alive
		out.Events = append(out.Events, Event{Kind: Returned, ID: x.ID})
	}
}

func (m *Machine) clone(now Time, x *member, other netip.AddrPort, out *Output) {
	if now >= x.cloneAt {
		x.cloneAt = now + cloneEvery
		out.Events = append(out.Events, Event{Clone, x.ID, x.Address, other})
	}
}

// send sends a message to all other members, including dead ones.
func (m *Machine) send(message []byte, out *Output) {
	m.plain = message
	if !m.speaks {
		return
	}
	m.sealed++
	out.Packet = m.seal.seal(out.Packet[:0], message, header{m.opt.ID.short(), m.opt.Life, m.opt.Salt, m.sealed}, &m.me.run)
	for _, x := range m.others {
		if x.Address.IsValid() {
			out.To = append(out.To, x.Address)
		}
	}
}

// View yields the states of all other members.
func (m *Machine) View(yield func(ID, State) bool) {
	for _, x := range m.others {
		if !yield(x.ID, x.state) {
			return
		}
	}
}
