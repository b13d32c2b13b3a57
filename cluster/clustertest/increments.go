package clustertest

import (
	"strconv"
	"strings"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// incrementer is a client that increments numbers with the transactions of nodetest.Increments, which it sends as pipelines to any
// server. An update was lost if a number and its count differ in the end, also if clients do not know the outcome.
type incrementer struct {
	w     *World
	lines map[*server]*increments
	last  *server // it has run the last transaction; nil: the client tries any server

	forward bool // the client knows no clusters, so the servers forward its commands
}

// increments is one connection of an incrementer.
type increments struct {
	c       *incrementer
	to      *server
	line    *nodetest.Line
	key     string // of the transaction under way; "": none
	waiting int    // replies to come
	failed  bool   // one of them was an error
	decides bool   // the last one is that of EXEC
}

// incremented has the numbers. Each stands beside its count in the same slot.
var incremented = []string{"i0", "i1"}

func (w *World) newIncrementer() {
	w.incrementers++
	c := &incrementer{w: w, lines: map[*server]*increments{}, forward: w.incrementers%2 == 0}
	w.After(w.upTo(time.Second), c.next)
}

// next begins a transaction, unless the last one is still under way on the connection.
func (c *incrementer) next() {
	w := c.w
	if w.healing {
		return
	}
	w.rest(w.Plan.Think, c.next)
	s := c.last
	if s == nil || !s.up || c.forward && w.OneIn(4) {
		s = w.anyServer()
	}
	if !s.up {
		return
	}
	l := c.lines[s]
	if l == nil {
		l = &increments{c: c, to: s}
		end := func() { delete(c.lines, s) }
		l.line = w.Line(s.host, s.member.Node, w.net.delay, l.replied, end)
		if c.forward {
			l.line.Forward()
		}
		s.lines = append(s.lines, &line{to: s, line: l.line, orphan: func(string) { end() }})
		c.lines[s] = l
	}
	if l.key != "" {
		c.last = nil // others may be faster
		return
	}
	l.key = incremented[w.Rand.IntN(len(incremented))]
	if w.scriptsWrite() && w.OneIn(4) {
		l.decides = true
		l.send([]string{"EVAL", incrementText, "1", l.key})
		return
	}
	l.send([]string{"UNWATCH"}, []string{"WATCH", l.key}, []string{"GET", l.key})
}

func (l *increments) send(commands ...[]string) {
	l.waiting, l.failed = len(commands), false
	l.line.SendCommands(commands...)
}

func (l *increments) replied(r nodetest.Reply) {
	w := l.c.w
	l.waiting--
	l.failed = l.failed || r.Raw[0] == '-'
	switch {
	case l.waiting > 0:
	case l.failed:
		word, _, _ := strings.Cut(strings.TrimSpace(string(r.Raw)), " ")
		w.sometimes("transaction" + l.c.kind() + ": " + word)
		if l.c.forward && word == "-MOVED" {
			w.Failf("a client with forward gets %q", r.Raw)
		}
		l.key, l.decides, l.c.last = "", false, nil
	case l.decides:
		if r.Null {
			w.sometimes("transaction" + l.c.kind() + ": nil")
		} else {
			w.sometimes("transaction" + l.c.kind() + ": done")
		}
		l.key, l.decides, l.c.last = "", false, l.to
	default:
		n, _ := strconv.ParseInt(string(r.Text), 10, 64) // "" before the first increment
		set, count := nodetest.Increment(l.key, n)
		l.decides = true
		l.send([]string{"MULTI"}, set, count, []string{"EXEC"})
	}
}

// kind returns an addition to the labels of World.sometimes.
func (c *incrementer) kind() string {
	if c.forward {
		return " by forward"
	}
	return ""
}

// checkIncrements compares the numbers with their counts after the run.
func (w *World) checkIncrements() {
	for _, key := range incremented {
		for _, s := range w.servers {
			text := w.ask(s, "MGET", key, nodetest.CounterOf(key)) // at once, because a transaction may still be under way
			both, _, _ := resp.Decode([]byte(text))
			if !strings.HasPrefix(text, "-MOVED ") && (len(both.List) != 2 || both.List[0].String() != both.List[1].String()) {
				w.Failf("conv:M5: %s and the number of its transactions are %q", key, text)
			}
		}
	}
}
