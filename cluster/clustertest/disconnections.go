package clustertest

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"time"

	"duva/cluster/internal/level"
	"duva/cluster/peer"
	"duva/raft"
)

// disconnections checks that a server disconnects a subscriber only for a cause. Either the server ends or leaves the
// cluster, or it lacks a message that may be gone. The check uses what has happened to the processes and the network,
// and ignores the reason that the server gives. Stalls, pauses and failovers are no cause, unless together they
// keep two processes apart for longer than a sender keeps its messages, or until one counts as dead.
type disconnections struct {
	w     *World
	sent  []*sentMessage
	heard map[seriesAt]int // the number of the last message that a subscriber has got

	// heardOlder has the processes that have delivered a message from before their start. The next messages may be
	// gone with the process before, because a restart publishes none again.
	heardOlder map[*process]bool

	doubtful []disconnection
	settled  int // so many messages are too old to excuse a disconnection
}

// disconnection is the end of a subscription that has a cause only if one of some writes has run.
type disconnection struct {
	at      *server
	time    time.Duration
	excuses []excuse
}

// excuse is a message that may be gone, with the reason.
type excuse struct {
	*sentMessage
	why string
}

// sentMessage is a message that a client has sent.
type sentMessage struct {
	series, number int
	at             time.Duration
	writes         bool       // it is an effect of a write
	olderLevel     bool       // the rules of older levels may give it up after a timeout
	joining        *process   // its sender, if that was no member yet, and so had no receivers
	ran            bool       // it is plain, or its write has run. That may show only at the end
	heardAt        []*process // whose subscribers have got it
}

// seriesAt names the messages of one publisher at one receiver.
type seriesAt struct {
	series int
	at     *process
}

// process is the history of one life of a server.
type process struct {
	began    time.Duration
	age      func() time.Duration       // by its own monotonic clock
	paused   time.Duration              // when its last pause began
	snapshot time.Duration              // when the last part of a snapshot arrived; 0: never
	greeted  map[*process]time.Duration // when the first probe of another process arrived
	skipped  time.Duration              // when the last of these came from an older process that had published; 0: never
	reached  map[*process]time.Duration // when the last frame of another process arrived
	expired  time.Duration              // a sender has been unable to repeat its messages up to this time; 0: never
	gaveUp   map[string]time.Duration   // by node id: until when that has counted as dead here
}

// repeatTime is the time for which the manual says that a sender can repeat a message.
const repeatTime = 10 * time.Second

// closeTime is the longest time until a client notices that a running server has closed its connection.
const closeTime = 100 * time.Millisecond

// longestStall is the longest time for which planStalls cuts a link.
const longestStall = 5 * time.Second

// planStalls lets single links stall in both directions during the faults.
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

// cutLink cuts both wires between two servers.
func (w *World) cutLink(a, b *server) {
	w.Tracef("%s and %s do not reach each other", a.name, b.name)
	w.net.cuts[wire{a.number, b.number}] = true
	w.net.cuts[wire{b.number, a.number}] = true
}

// noteReached notes that a process handles a frame of another one.
func (p *process) noteReached(from *process, now time.Duration) {
	if p.reached == nil {
		p.reached = map[*process]time.Duration{}
	}
	if last, met := p.reached[from]; met && now-last >= repeatTime {
		p.expired = now - repeatTime
	}
	p.reached[from] = now
}

// noteFrame notes a frame that the process of a server receives.
func (s *server) noteFrame(from *process, f peer.Frame) {
	s.process.noteReached(from, s.w.Elapsed())
	const probe, numberAt, ageAt = 2, 10, 26 // of the frame with which package broadcast begins on a link
	if here := s.process; f.Kind == peer.Broadcast && f.Body[0] == probe && here.greeted[from] == 0 {
		here.greeted[from] = s.w.Elapsed()
		age := time.Duration(binary.LittleEndian.Uint64(f.Body[ageAt:]))
		older := from.began < here.began || age > here.age() // a suspend shortens either age
		if older && binary.LittleEndian.Uint64(f.Body[numberAt:]) > 0 {
			here.skipped = s.w.Elapsed()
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

// noteVerdict follows the lines of a server's failure detector.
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

// gaveUpSince reports whether a node has counted as dead at a server after a time, and whether such a node has just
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

// hasOlderLevel reports whether a server has yet to learn that its cluster has the newest level.
func (s *server) hasOlderLevel() bool { return s.member.Audit().Topology.Level < level.Newest }

// runsAfter returns a time, or the end of the server's last pause if that began right after it.
func (s *server) runsAfter(t time.Duration) time.Duration {
	if s.process.paused <= t+closeTime {
		return max(t, s.stalled)
	}
	return t
}

// noteSent notes that a client has sent a message to a server.
func (d *disconnections) noteSent(s *server, series, number int, writes bool) *sentMessage {
	m := &sentMessage{series: series, number: number, at: d.w.Elapsed(), writes: writes, olderLevel: s.hasOlderLevel()}
	m.ran = !writes
	if s.member.Audit().Topology.Member(s.member.Self().Node) == nil {
		m.joining = s.process
	}
	d.sent = append(d.sent, m)
	return m
}

// noteHeard notes that a subscriber at a server has got a message.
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

// judge notes the end of a subscriber's connection to a server, for needless.
func (d *disconnections) judge(s *server) {
	switch here := s.process; {
	case !s.up || s.stopping() || s.dying != nil || s.dismissed:
	case s.hasOlderLevel():
		d.w.sometimes("subscriber disconnected: older level")
	case here.skipped > 0 && d.w.Elapsed() <= s.runsAfter(here.skipped)+closeTime:
		// A new process cannot tell which of the earlier messages its clients have got from the process before it.
		d.w.sometimes("subscriber disconnected: the first link to an older process skips its messages")
	default:
		d.w.Tracef("%s disconnects a subscriber", s.name)
		d.doubtful = append(d.doubtful, disconnection{s, d.w.Elapsed(), d.excuses(s)})
	}
}

// needless describes the first disconnection without cause since its last call, or returns "".
func (d *disconnections) needless() string {
	for _, c := range d.doubtful {
		at := slices.IndexFunc(c.excuses, func(e excuse) bool { return e.ran })
		if at < 0 {
			return fmt.Sprintf("conv:P3: %s disconnects a subscriber at %v, although no message is gone", c.at.name, c.time)
		}
		e := c.excuses[at]
		d.w.Tracef("message %d %d excuses the disconnection at %v: %s", e.series, e.number, c.time, e.why)
		d.w.sometimes("subscriber disconnected: " + e.why)
	}
	d.doubtful = nil
	return ""
}

// excuses returns the messages for which a running member may disconnect a subscriber now.
func (d *disconnections) excuses(s *server) (all []excuse) {
	here := s.process
	removal := slices.ContainsFunc(d.w.servers, func(s *server) bool { return s.dismissed })
	// If each server has kept its replica, its log brings the messages of a node that is cut off.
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
		case m.at < here.began && !d.heardOlder[here]: // no subscriber here can see a gap
		case m.at >= here.began && m.at < d.w.Elapsed()-here.age():
			why = "a suspend has made a message seem older than the process"
		case m.at <= here.expired:
			why = "a link was down for longer than a message is kept"
		case !m.writes && m.joining != nil && here.greeted[m.joining]-m.at >= repeatTime:
			why = "a node took longer to join than a message is kept"
		case m.writes && m.olderLevel:
			why = "a message is of an older level"
		case m.writes && !logged && (m.at <= d.w.lastDeath || removal || gaveUp): // plain messages leave no gap
			why = "a message may be gone with a node"
		}
		if why != "" {
			all = append(all, excuse{m, why})
		}
	}
	return all
}
