package clustertest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// announcers checks that a message published by a transaction or script is delivered as one of its effects. Clients on
// every server atomically append a name to a shared list and publish that name, mixed with plain PUBLISH commands. The
// list therefore defines the order in which every subscriber must receive the names.
type announcers struct {
	disconnections
	series    int            // number of series (runs of numbered messages from one publisher) started so far
	places    map[string]int // each name's 1-based position in the list, according to the replies
	listeners []*listener
	timing    *timing // nil unless checkDelays is running
}

// listener is one subscriber connection.
type listener struct {
	at    *server
	heard []string    // the names received, excluding plain messages
	last  map[int]int // per series, the number of the last message received, including plain ones

	open bool // the subscription is confirmed and has not ended
	due  int  // index in announcers.sent of the first message that must arrive
}

const (
	announcedKey = "announced" // also the name of the channel

	announceScript = `local n = redis.call('RPUSH', KEYS[1], ARGV[1]) redis.call('PUBLISH', KEYS[1], ARGV[1]) return n`
)

// newAnnouncers starts a publisher and a subscriber on each server.
func (w *World) newAnnouncers() *announcers {
	a := &announcers{disconnections: w.newDisconnections(), places: map[string]int{}}
	for _, s := range w.servers {
		a.announceAt(s)
		a.listenAt(s)
	}
	return a
}

// whenUp is like World.whenUp, but also connects clients while checkDelays is running.
func (a *announcers) whenUp(s *server, f func()) {
	if a.timing != nil && s.up {
		a.w.After(a.w.upTo(closeTime), f)
	} else {
		a.w.whenUp(s, f)
	}
}

func (a *announcers) announceAt(s *server) {
	w := a.w
	a.whenUp(s, func() {
		a.series++
		var l *nodetest.Line
		var name string
		var m *sentMessage
		id, sent, awaited, ended := a.series, 0, 0, false
		send := func() {
			if ended || w.healing && a.timing == nil {
				return
			}
			sent++
			name = fmt.Sprint(id, sent)
			commands := [][]string{{"EVAL", announceScript, "1", announcedKey, name}}
			watch := []string{"WATCH", "{" + announcedKey + "}.unchanged"}
			switch {
			case w.OneIn(3):
				name += " plain"
				commands = [][]string{{"PUBLISH", announcedKey, name}}
				if w.OneIn(4) { // a transaction that goes to a leader only because of its WATCH
					commands = [][]string{watch, {"MULTI"}, commands[0], {"EXEC"}}
				}
			case w.OneIn(2):
				push, publish := []string{"RPUSH", announcedKey, name}, []string{"PUBLISH", announcedKey, name}
				commands = [][]string{{"MULTI"}, push, publish, {"EXEC"}}
				if w.OneIn(2) { // WATCH makes a replicated follower forward the transaction
					commands = slices.Insert(commands, 0, watch)
				}
			}
			m = a.noteSent(s, id, sent, len(commands) > 1 || !isPlain(name))
			// A transaction that only publishes leaves no trace in the list, so assume that it ran unless it is
			// refused.
			m.ran = isPlain(name)
			a.excuseNonMembers()
			awaited = len(commands)
			l.SendCommands(commands...)
		}
		l = w.connect(s, func(r nodetest.Reply) {
			if awaited--; awaited > 0 {
				return
			}
			v := r.Value
			if len(v.List) > 0 {
				v = v.List[0]
			}
			if v.Kind == resp.KindInt && !isPlain(name) {
				a.places[name] = int(v.Int)
			}
			if v.Kind == resp.KindInt {
				m.ran = true
				a.expectInTime(s, m)
			} else if m.writes && !strings.HasPrefix(string(v.Text), "UNKNOWN") {
				m.ran = len(m.heardAt) > 0
			}
			if v.Kind == resp.KindError { // start a new series: this write may take effect after later ones
				a.series++
				id = a.series
			}
			w.rest(a.think(), send)
		}, func() {
			ended = true
			a.announceAt(s)
		})
		send()
	})
}

func isPlain(name string) bool { return strings.HasSuffix(name, "plain") }

func (a *announcers) listenAt(s *server) {
	a.whenUp(s, func() {
		l := &listener{at: s, last: map[int]int{}}
		a.listeners = append(a.listeners, l)
		a.w.connect(s, func(r nodetest.Reply) {
			if len(r.List) == 3 && string(r.List[0].Text) == "message" {
				a.received(l, string(r.List[2].Text))
			} else if len(r.List) == 3 {
				l.open, l.due = true, len(a.sent)
			}
		}, func() {
			l.open = false
			a.judge(s)
			a.listenAt(s)
		}).Send(resp.AppendCommandString(nil, "SUBSCRIBE", announcedKey))
	})
}

func (a *announcers) received(l *listener, name string) {
	var id, n int
	if _, err := fmt.Sscan(name, &id, &n); err != nil || n <= l.last[id] {
		a.w.Failf("a subscriber at %s gets message %q after message %d of the same client", l.at.name, name, l.last[id])
	}
	l.last[id] = n
	a.noteHeard(l.at, id, n)
	if !isPlain(name) {
		l.heard = append(l.heard, name)
		a.w.sometimes("message of a write received")
	}
}

// excuseNonMembers stops expecting the messages sent so far on servers that are still waiting to join the cluster.
func (a *announcers) excuseNonMembers() {
	for _, l := range a.listeners {
		if m := l.at.member; l.open && m.Audit().Topology.Member(m.Self().Node) == nil {
			l.due = len(a.sent)
		}
	}
}

// revealGaps publishes more messages if a subscriber is missing one and a process has died. A node without a replica
// only notices that a message was lost with its sender when the shard's next message arrives.
func (a *announcers) revealGaps() {
	const gapTime = 10 * time.Second // how long a node waits for a gap to be filled
	if a.missing() == "" || a.w.lastDeath == 0 {
		return
	}
	a.announceEverywhere()
	a.w.pass(gapTime)
}

// announceEverywhere sends each server a write that publishes a message, and waits for the replies.
func (a *announcers) announceEverywhere() {
	for _, s := range a.w.servers { // try them all, because non-leaders may redirect
		a.series++
		a.w.ask(s, "EVAL", announceScript, "1", announcedKey, fmt.Sprint(a.series, 1))
	}
}

// check verifies all messages and disconnections so far. The cluster must be at rest.
func (a *announcers) check() {
	a.revealGaps()
	a.w.soon(a.missing)
	// A write may have run even though no one received its reply or its message.
	if len(a.doubtful) > 0 && !a.w.Failed() {
		list := a.w.insist("LRANGE", announcedKey, "0", "-1")
		for _, m := range a.sent {
			m.ran = m.ran || strings.Contains(list, fmt.Sprintf("\n%d %d\r", m.series, m.number))
		}
	}
	if why := cmp.Or(a.disorder(), a.needless()); why != "" {
		a.w.Failf("%s", why)
	}
}

// missing describes a connected subscriber that has not received an acknowledged write's message, or returns "".
func (a *announcers) missing() string {
	for _, l := range a.listeners {
		for _, m := range a.sent[l.due:] {
			name := fmt.Sprint(m.series, m.number)
			if l.open && a.places[name] > 0 && !slices.Contains(l.heard, name) {
				return fmt.Sprintf("a subscriber at %s is still connected, and lacks message %q", l.at.name, name)
			}
		}
	}
	return ""
}

// disorder describes a subscriber that received messages out of write order, or with a gap between its first and last
// message. It returns "" if there is none.
func (a *announcers) disorder() string {
	for _, l := range a.listeners {
		last, unknown := 0, 0 // the last known position, and the number of messages since then
		for _, name := range l.heard {
			place, known := a.places[name]
			switch {
			case !known:
				unknown++
			case last > 0 && place != last+unknown+1:
				return fmt.Sprintf("a subscriber at %s gets the message of write %d in the place of write %d",
					l.at.name, place, last+unknown+1)
			default:
				last, unknown = place, 0
			}
		}
	}
	return ""
}
