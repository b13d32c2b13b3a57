package clustertest

import (
	"fmt"
	"math"
	"strings"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// messages checks that a subscriber either receives each message exactly once and in order, or is disconnected. Each
// publisher connection sends a series of numbered messages. Only the tail of a series may be missing, and only if the
// publisher's server has stopped or left the cluster.
type messages struct {
	disconnections
	series      []*series
	subscribers []*subscriber
}

// series is one publisher connection.
type series struct {
	at                 *server
	sent, acknowledged int
	ended              bool
	refused            bool // a node that was removed from the cluster refused a message, which ends the series
}

// subscriber is one subscriber connection.
type subscriber struct {
	at    *server
	began time.Duration
	due   map[int]int // per series, the last number received or allowed to be missed; nil until SUBSCRIBE is confirmed
	last  map[int]int // per series, the last message received
	ended bool
}

// newMessages starts a publisher and a subscriber on each server.
func (w *World) newMessages() *messages {
	m := &messages{disconnections: w.newDisconnections()}
	for _, s := range w.servers {
		m.publishAt(s)
		m.subscribeAt(s)
	}
	return m
}

// connect opens a connection to a running server. It calls ended once, when the connection is lost.
func (w *World) connect(s *server, replied func(nodetest.Reply), ended func()) *nodetest.Line {
	return s.connect(w.net.delay, replied, ended)
}

// connect is like World.connect, but with a custom network delay.
func (s *server) connect(delay func() time.Duration, replied func(nodetest.Reply), ended func()) *nodetest.Line {
	l := &line{to: s, orphan: func(string) { ended() }}
	l.line = s.w.Line(s.host, s.member.Node, delay, replied, l.lost)
	s.lines = append(s.lines, l)
	return l.line
}

// whenUp calls f after a pause, as soon as s is running. It gives up when the fault phase ends.
func (w *World) whenUp(s *server, f func()) {
	w.rest(min(w.Plan.Think, 200*time.Millisecond), func() {
		switch {
		case w.healing:
		case s.up:
			f()
		default:
			w.whenUp(s, f)
		}
	})
}

func (m *messages) publishAt(s *server) {
	w := m.w
	w.whenUp(s, func() {
		p, id := &series{at: s}, len(m.series)
		m.series = append(m.series, p)
		var l *nodetest.Line
		var sent time.Duration
		send := func() {
			if !p.ended && !w.healing {
				var pipeline []byte
				for more := true; more; more = w.OneIn(3) {
					p.sent++
					m.noteSent(s, id, p.sent, false)
					pipeline = resp.AppendCommandString(pipeline, "PUBLISH", "bell", fmt.Sprint(id, p.sent))
				}
				sent = w.Elapsed()
				l.Send(pipeline)
			}
		}
		l = w.connect(s, func(r nodetest.Reply) {
			if p.refused = p.refused || m.refusedAsRemoved(s, r, sent); p.refused {
				l.Close()
				return
			}
			if r.Kind != resp.KindInt {
				w.Failf("%s replies %q to PUBLISH", s.name, r.Raw)
			}
			p.acknowledged++
			if p.acknowledged == p.sent {
				w.rest(w.Plan.Think, send)
			}
		}, func() {
			p.ended = true
			m.publishAt(s)
		})
		send()
	})
}

func (m *messages) subscribeAt(s *server) {
	m.w.whenUp(s, func() {
		sub := &subscriber{at: s, began: m.w.Elapsed(), last: map[int]int{}}
		m.subscribers = append(m.subscribers, sub)
		m.w.connect(s, func(r nodetest.Reply) { m.received(sub, r) }, func() {
			sub.ended = true
			m.judge(s)
			m.subscribeAt(s)
		}).Send(resp.AppendCommandString(nil, "SUBSCRIBE", "bell"))
	})
}

// noteRemoval watches the server's log for its removal from the cluster and its readmission.
func (s *server) noteRemoval(line string) {
	switch {
	case strings.HasPrefix(line, "the cluster has removed this node"):
		s.removed = math.MaxInt64
		// The check does not apply if disks were rolled back (w.forked). The cluster may then have removed and
		// readmitted the server, which applies the removal while the newest topology already lists it again.
		if !s.dismissed && !s.w.forked && s.w.topology().Member(s.member.Self().Node) != nil {
			s.w.Failf("%s considers itself removed, although it is a member", s.name)
		}
		if s.displaced && !s.retires {
			s.w.readmit(s)
		}
	case line == "this node is a member of the cluster again":
		s.removed = s.w.Elapsed()
	}
}

// refusedAsRemoved reports whether r is the error that a removed server returns. It fails the test if the server has
// been a member ever since the command was sent.
func (m *messages) refusedAsRemoved(s *server, r nodetest.Reply, sent time.Duration) bool {
	refused := r.Kind == resp.KindError && strings.HasPrefix(string(r.Text), "CLUSTERDOWN the cluster has removed")
	if refused && (s.removed == 0 || s.removed < sent) {
		m.w.Failf("%s replies %q, although it is a member", s.name, r.Raw)
	}
	return refused
}

func (m *messages) received(sub *subscriber, r nodetest.Reply) {
	if m.refusedAsRemoved(sub.at, r, sub.began) {
		return // the server must now close the connection
	}
	if sub.due == nil {
		sub.due = map[int]int{}
		for id, p := range m.series {
			sub.due[id] = p.sent
		}
		return
	}
	var id, n int
	_, err := fmt.Sscan(string(r.List[2].Text), &id, &n)
	if err != nil || n <= sub.last[id] || n > sub.due[id]+1 {
		m.w.Failf("conv:P3: a subscriber at %s gets message %d of %s after message %d",
			sub.at.name, n, m.series[id].at.name, sub.due[id])
	}
	sub.last[id], sub.due[id] = n, max(n, sub.due[id])
	m.noteHeard(sub.at, id, n)
	m.w.sometimes("message received")
}

// missing describes an acknowledged message that a connected subscriber has not received, or returns "". Unless all is
// set, it ignores publishers whose connection has ended.
func (m *messages) missing(all bool) string {
	for _, sub := range m.subscribers {
		for id, p := range m.series {
			if !sub.ended && (all || !p.ended) && sub.due[id] < p.acknowledged {
				return fmt.Sprintf("conv:P3: a subscriber at %s is still connected, and has %d of %d messages of %s",
					sub.at.name, sub.due[id], p.acknowledged, p.at.name)
			}
		}
	}
	return ""
}
