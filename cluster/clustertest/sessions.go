package clustertest

import (
	"fmt"
	"strconv"
	"strings"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// sessions checks that a listener on any server either receives keyspace events exactly once and in order, or is
// disconnected. The events come from the home shard, which holds the keys that do not match spread-keys. Each write
// increments a counter and triggers an event for a key that ends in the new value.
type sessions struct {
	w            *World
	acknowledged int // the highest counter value seen in a reply
	listeners    []*sessionListener
}

// sessionListener is one connection that subscribes to the events.
type sessionListener struct {
	at          *server
	open        bool // the subscription is confirmed and has not ended
	first, last int  // the first and last numbers received, or 0
	due         int  // the lowest number of any write sent after the subscription was confirmed, or 0
}

const (
	sessionEvents  = "Kg" // notify-keyspace-events
	sessionChannel = "__keyspace@0__:{session}"
	sessionScript  = `local n = redis.call('INCR', KEYS[1])
		redis.call('SET', KEYS[1] .. n, '') redis.call('DEL', KEYS[1] .. n) return n`
)

// newSessions starts a writer and a listener on each server.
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

// acknowledge records that write n was acknowledged. open lists the listeners that were subscribed before it was sent.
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

// missing describes a connected listener that has missed an event, or returns "". It skips replicated clusters, where a
// node without a replica publishes no events.
func (e *sessions) missing() string {
	for _, s := range e.w.servers {
		if s.member.Node.Replicated() {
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
