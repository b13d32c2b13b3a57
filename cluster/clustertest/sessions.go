package clustertest

import (
	"fmt"
	"strconv"
	"strings"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// sessions checks that a listener at any server gets the keyspace events of the home once and in order, or loses its
// connection. Each write counts up, and causes an event for the key with its number.
type sessions struct {
	w            *World
	acknowledged int // the highest number in a reply
	listeners    []*sessionListener
}

// sessionListener is one connection that subscribes to the events.
type sessionListener struct {
	at          *server
	open        bool // its subscription is confirmed, and has not ended
	first, last int  // the numbers that it has got; 0: none
	due         int  // the lowest number of a write that was sent after the confirmation; 0: there is none
}

const (
	sessionEvents  = "Kg" // notify-keyspace-events
	sessionChannel = "__keyspace@0__:{session}"
	sessionScript  = `local n = redis.call('INCR', KEYS[1])
		redis.call('SET', KEYS[1] .. n, '') redis.call('DEL', KEYS[1] .. n) return n`
)

// newSessions starts a writer and a listener at each server.
func (w *World) newSessions() *sessions {
	e := &sessions{w: w}
	for _, s := range w.servers {
		e.writeAt(s)
		e.listenAt(s)
	}
	return e
}

func (e *sessions) writeAt(s *server) {
	e.w.whenUp(s, func() {
		var open []*sessionListener
		for _, l := range e.listeners {
			if l.open {
				open = append(open, l)
			}
		}
		e.w.send(s, func(reply string) {
			if n, err := strconv.Atoi(strings.TrimPrefix(reply, ":")); err == nil {
				e.acknowledge(n, open)
			}
			e.w.rest(e.w.Plan.Think, func() { e.writeAt(s) })
		}, "EVAL", sessionScript, "1", "{session}")
	})
}

// acknowledge notes the reply to a write, before which some listeners had subscribed.
func (e *sessions) acknowledge(n int, open []*sessionListener) {
	e.acknowledged = max(e.acknowledged, n)
	for _, l := range open {
		if l.due == 0 || n < l.due {
			l.due = n
		}
	}
}

func (e *sessions) listenAt(s *server) {
	e.w.whenUp(s, func() {
		l := &sessionListener{at: s}
		e.listeners = append(e.listeners, l)
		e.w.connect(s, func(r nodetest.Reply) { e.received(l, r) }, func() {
			l.open = false
			e.listenAt(s)
		}).Send(resp.AppendCommandString(nil, "PSUBSCRIBE", sessionChannel+"*"))
	})
}

func (e *sessions) received(l *sessionListener, r nodetest.Reply) {
	if len(r.List) < 4 {
		l.open = r.Kind != resp.KindError
		return
	}
	n, err := strconv.Atoi(strings.TrimPrefix(string(r.List[2].Text), sessionChannel))
	if err != nil || l.last != 0 && n != l.last+1 {
		e.w.Failf("conv:P4: a listener at %s gets event %s after number %d", l.at.name, r.List[2].Text, l.last)
	}
	if l.first == 0 {
		l.first = n
	}
	l.last = n
	e.w.sometimes("event of the home received")
}

// missing describes a connected listener that lacks an event, or returns "". It leaves out replicated clusters, whose
// spares publish no events, and those in which a server has an older release.
func (e *sessions) missing() string {
	for _, s := range e.w.servers {
		if s.level != 0 || s.member.Node.Replicated() {
			return ""
		}
	}
	for _, l := range e.listeners {
		if l.open && l.due != 0 && (l.first > l.due || l.last < e.acknowledged) {
			return fmt.Sprintf("conv:P4: a listener at %s is still connected, and has events %d to %d of %d to %d",
				l.at.name, l.first, l.last, l.due, e.acknowledged)
		}
	}
	return ""
}
