package clustertest

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"slices"
	"time"

	"duva/cluster/member/groups"
	"duva/cluster/peer"
	"duva/raft"
)

// disconnections checks that a server only disconnects a subscriber for a valid reason: either the server stops or
// leaves the cluster, or it is missing a message that is unrecoverable. The check is based on what actually
// happened to the processes and the network, and ignores the reason that the server gives. Stalls, pauses and failovers
// are not valid reasons, unless together they separate two processes for longer than a sender retains its messages, or
// until one is declared dead.
type disconnections struct {
	w     *World
	sent  []*sentMessage
	heard map[seriesAt]int // the number of the last message delivered to a subscriber

	// heardOlder marks the processes that have delivered a message sent before they started. The messages after it may
	// have been lost with the previous process, because nothing is republished after a restart.
	heardOlder map[*process]bool

	doubtful []disconnection
	settled  int // sent[:settled] are too old to justify a disconnection
}

// disconnection is a dropped subscription that is only justified if one of the writes in excuses actually ran.
type disconnection struct {
	at      *server
	time    time.Duration
	excuses []excuse
}

// excuse is a message that may have been lost, and why.
type excuse struct {
	*sentMessage
	why string
}

// sentMessage is a message that a client has sent.
type sentMessage struct {
	series, number int
	at             time.Duration
	writes         bool       // the message is an effect of a write, as opposed to a plain PUBLISH
	joining        *process   // the sender, if it was not a member yet and so had no receivers
	ran            bool       // the message is plain, or its write ran; may only be known at the end
	heardAt        []*process // the processes whose subscribers received it
}

// seriesAt identifies one publisher's messages at one receiving process.
type seriesAt struct {
	series int
	at     *process
}

// process records the history of one run of a server, from startup until it stops.
type process struct {
	began    time.Duration
	age      func() time.Duration       // according to its own monotonic clock
	paused   time.Duration              // when its last pause began
	snapshot time.Duration              // when the last snapshot chunk arrived, or 0
	greeted  map[*process]time.Duration // when each other process's first broadcast probe arrived
	// skipped is the last time that this process may have skipped messages, or 0. That happens when the first probe
	// arrives from an older process that has already published.
	skipped time.Duration
	headed  map[int]time.Duration      // when it first heard each shard's head; see broadcast.Head
	reached map[*process]time.Duration // when the last frame from each other process arrived
	expired time.Duration              // messages sent up to this time may no longer be resent; 0 if none
	gaveUp  map[string]time.Duration   // by node ID, until when this process considered the node dead
}

// repeatTime is how long a sender can resend a message, according to the manual.
const repeatTime = 10 * time.Second

// closeTime is the maximum time that a client takes to notice that a running server has closed its connection.
const closeTime = 100 * time.Millisecond

// longestStall is the maximum time for which planStalls cuts a link.
const longestStall = 5 * time.Second

// planStalls schedules stalls of individual links, in both directions, during the fault phase.
func (w *World) planStalls() {
	for range min(w.Plan.Faults, 2) {
		w.After(w.upTo(w.Plan.Duration), func() {
			a, b := w.anyServer(), w.anyServer()
			if w.healing || a == b {
				return
			}
			w.struck(a, "link stalled")
			w.cutLink(a, b)
			w.rush()
			w.After(w.upTo(longestStall), w.net.heal)
		})
	}
}

// cutLink cuts the link between two servers in both directions.
func (w *World) cutLink(a, b *server) {
	w.Tracef("%s and %s do not reach each other", a.name, b.name)
	w.net.cuts[wire{a.number, b.number}] = true
	w.net.cuts[wire{b.number, a.number}] = true
}

// noteReached records that p is handling a frame from another process.
func (p *process) noteReached(from *process, now time.Duration) {
	if p.reached == nil {
		p.reached = map[*process]time.Duration{}
	}
	if last, met := p.reached[from]; met && now-last >= repeatTime {
		p.expired = now - repeatTime
	}
	p.reached[from] = now
}

// noteHead records that p has learned the last message of a shard.
func (p *process) noteHead(shard int, now time.Duration) {
	if p.headed == nil {
		p.headed = map[int]time.Duration{}
	}
	p.headed[shard] = cmp.Or(p.headed[shard], now)
}

// lackedHead reports whether the server has not learned the last message of any shard yet, or has just learned one for
// the first time, either from the leader or by becoming the leader. The latter leaves no trace, so it counts for the
// next disconnection.
func (s *server) lackedHead() bool {
	for _, r := range s.member.Audit().Groups {
		if shard := groups.Shard(r.Group); shard >= 0 && r.View.Settled {
			s.process.noteHead(shard, s.w.Elapsed())
		}
	}
	recent := func(at time.Duration) bool { return s.w.Elapsed() <= s.runsAfter(at)+closeTime }
	return s.process.headed == nil || slices.ContainsFunc(slices.Collect(maps.Values(s.process.headed)), recent)
}

// noteFrame records a frame that the server's current process has received.
func (s *server) noteFrame(from *process, f peer.Frame) {
	s.process.noteReached(from, s.w.Elapsed())
	const probe, numberAt, ageAt = 2, 10, 26 // layout of the first frame that package broadcast sends on a link
	if here := s.process; f.Kind == peer.Broadcast && f.Body[0] == probe && here.greeted[from] == 0 {
		here.greeted[from] = s.w.Elapsed()
		age := time.Duration(binary.LittleEndian.Uint64(f.Body[ageAt:]))
		older := from.began < here.began || age > here.age() // a suspend stops a process's clock, so check both
		if older && binary.LittleEndian.Uint64(f.Body[numberAt:]) > 0 {
			here.skipped = s.w.Elapsed()
		}
	}
	const leading, headsAt, headBytes = 1 << 6, 34, 26 // likewise
	if f.Kind == peer.Broadcast && f.Body[0] == probe && f.Body[1]&leading != 0 {
		for i := range int(binary.LittleEndian.Uint16(f.Body[headsAt:])) {
			s.process.noteHead(int(binary.LittleEndian.Uint16(f.Body[headsAt+2+i*headBytes:])), s.w.Elapsed())
		}
	}
	if !s.w.subscribes || f.Kind.Purpose() != peer.Data {
		return
	}
	all := peer.Messages{Frames: []peer.Frame{f}}
	for body, ok := all.Next(); ok; body, ok = all.Next() {
		m, err := peer.ParseMessage(body, raft.NodeID{}, s.links.handler.Self().Repl)
		if err == nil && m.Kind == raft.MsgSnapChunk {
			s.process.snapshot = s.w.Elapsed()
		}
	}
}

// noteVerdict tracks the server's failure detector by watching its log records.
func (s *server) noteVerdict(r *slog.Record) {
	until := s.w.Elapsed()
	switch r.Message {
	case "node is down or unreachable":
		until = math.MaxInt64
	case "node is back up":
	default:
		return
	}
	r.Attrs(func(node slog.Attr) bool {
		s.process.gaveUp[node.Value.String()] = until
		return false
	})
}

// gaveUpSince reports whether s has considered any node dead at some point after t, and whether such a node has just
// been in contact again.
func (s *server) gaveUpSince(t time.Duration) (gaveUp, returned bool) {
	for _, other := range s.w.servers {
		if other.member == nil {
			continue
		}
		if id := other.member.Self().Node; s.process.gaveUp[hex.EncodeToString(id[:])] > t {
			gaveUp = true
			returned = returned || s.w.Elapsed() <= s.runsAfter(s.process.reached[other.process])+cutTime
		}
	}
	return gaveUp, returned
}

func (w *World) newDisconnections() disconnections {
	w.subscribes = true
	return disconnections{w: w, heard: map[seriesAt]int{}, heardOlder: map[*process]bool{}}
}

// runsAfter returns the time at which the server can react to an event at time t. That is t, or the end of the server's
// last pause if that is later and the pause began no more than closeTime after t.
func (s *server) runsAfter(t time.Duration) time.Duration {
	if s.process.paused <= t+closeTime {
		return max(t, s.stalled)
	}
	return t
}

// noteSent records that a client has sent a message to s.
func (d *disconnections) noteSent(s *server, series, number int, writes bool) *sentMessage {
	m := &sentMessage{series: series, number: number, at: d.w.Elapsed(), writes: writes}
	m.ran = !writes
	if s.member.Audit().Topology.Member(s.member.Self().Node) == nil {
		m.joining = s.process
	}
	d.sent = append(d.sent, m)
	return m
}

// noteHeard records that a subscriber on s has received a message.
func (d *disconnections) noteHeard(s *server, series, number int) {
	d.heard[seriesAt{series, s.process}] = number
	for _, m := range slices.Backward(d.sent) {
		if m.series == series && m.number == number {
			d.heardOlder[s.process] = d.heardOlder[s.process] || m.at < s.process.began
			m.ran, m.heardAt = true, append(m.heardAt, s.process)
			return
		}
	}
}

// judge records that a subscriber's connection to s has ended. Unless there is an obvious reason, the disconnection is
// saved for disconnections.needless to check later.
func (d *disconnections) judge(s *server) {
	switch here := s.process; {
	case !s.up || s.stopping() || s.dying != nil || s.dismissed:
	case s.member.Audit().Topology.Level == 0:
		d.w.sometimes("subscriber disconnected: its node has left a dissolved cluster")
	case here.skipped > 0 && d.w.Elapsed() <= s.runsAfter(here.skipped)+closeTime:
		// A new process cannot tell which earlier messages its clients received from the previous process.
		d.w.sometimes("subscriber disconnected: the first link to an older process skips its messages")
	default:
		d.w.Tracef("%s disconnects a subscriber", s.name)
		d.doubtful = append(d.doubtful, disconnection{s, d.w.Elapsed(), d.excuses(s)})
	}
}

// needless describes the first unjustified disconnection since the previous call, or returns "".
func (d *disconnections) needless() string {
	for _, c := range d.doubtful {
		at := slices.IndexFunc(c.excuses, func(e excuse) bool { return e.ran })
		if at < 0 {
			return fmt.Sprintf("conv:P3: %s disconnects a subscriber at %v, although no message is gone",
				c.at.name, c.time)
		}
		e := c.excuses[at]
		d.w.Tracef("message %d %d excuses the disconnection at %v: %s", e.series, e.number, c.time, e.why)
		d.w.sometimes("subscriber disconnected: " + e.why)
	}
	d.doubtful = nil
	return ""
}

// excuses returns the messages that would justify s, a running member, in disconnecting a subscriber now.
func (d *disconnections) excuses(s *server) (all []excuse) {
	here, headless := s.process, s.lackedHead()
	removal := slices.ContainsFunc(d.w.servers, func(s *server) bool { return s.dismissed })
	// After the random faults, if every server has a replica of every shard, the log delivers the messages of a node
	// that is cut off.
	logged := d.settled > 0 && d.w.topology().Factor >= len(d.w.servers)
	for _, m := range d.sent[d.settled:] {
		if slices.Contains(m.heardAt, here) {
			continue
		}
		why := ""
		switch gaveUp, returned := s.gaveUpSince(m.at); {
		case returned && m.at >= here.began:
			why = "a node has returned after it has counted as dead"
		case m.number <= d.heard[seriesAt{m.series, here}]:
		case m.writes && m.at <= here.snapshot:
			why = "a snapshot may have replaced a message"
		case m.writes && m.at < here.began && headless:
			why = "only a leader can tell a new process which messages are older than it"
		case m.at < here.began && !d.heardOlder[here]: // no subscriber on this process can see a gap
		case m.at >= here.began && m.at < d.w.Elapsed()-here.age():
			why = "a suspend has made a message seem older than the process"
		case m.at <= here.expired:
			why = "a link was down for longer than a message is kept"
		case !m.writes && m.joining != nil && here.greeted[m.joining]-m.at >= repeatTime:
			why = "a node took longer to join than a message is kept"
		// A node cannot detect that a plain message was lost, so only the messages of writes are an excuse.
		case m.writes && !logged && (m.at <= d.w.lastDeath || removal || gaveUp):
			why = "a message may be gone with a node"
		}
		if why != "" {
			all = append(all, excuse{m, why})
		}
	}
	return all
}
