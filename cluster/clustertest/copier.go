package clustertest

import (
	"strconv"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// copier is a client with CLIENT TRACKING: it keeps copies of the registers, and reads a key again only after an
// invalidation of that key. At the end of the run each copy must have the value of its key.
type copier struct {
	w     *World
	lines map[*server]*copies
}

// copies are the values that a copier has read on one connection. They are valid while the connection is open.
type copies struct {
	line    *nodetest.Line
	values  map[string]string // by key, as text
	reading string            // the key whose GET is under way; "": none
	ready   int               // replies to the commands that open the connection
}

func (w *World) newCopier() {
	c := &copier{w, map[*server]*copies{}}
	w.copiers = append(w.copiers, c)
	w.After(w.upTo(time.Second), c.next)
}

// next reads a key from a server, unless there is a copy.
func (c *copier) next() {
	w := c.w
	if w.healing {
		return
	}
	w.rest(w.Plan.Think/4, c.next)
	s, key := w.anyServer(), "r"+strconv.Itoa(w.Rand.IntN(w.Plan.Keys))
	if !s.up {
		return
	}
	l := c.lines[s]
	if l == nil {
		l = &copies{values: map[string]string{}}
		end := func() { delete(c.lines, s) }
		l.line = w.Line(s.host, s.member.Node, w.net.delay, l.replied, end)
		s.lines = append(s.lines, &line{to: s, line: l.line, orphan: func(string) { end() }})
		c.lines[s] = l
		l.line.SendCommands([]string{"HELLO", "3"}, []string{"CLIENT", "TRACKING", "ON"})
	}
	if _, known := l.values[key]; known || l.reading != "" || l.ready < 2 {
		return
	}
	l.reading = key
	l.line.Send(resp.AppendCommandString(nil, "GET", key))
}

func (l *copies) replied(r nodetest.Reply) {
	v := &r.Value
	switch {
	case v.Kind == resp.KindPush:
		if v.List[1].Null { // all keys
			clear(l.values)
		}
		for _, key := range v.List[1].List {
			delete(l.values, string(key.Text))
		}
	case l.ready < 2:
		l.ready++
	default:
		if r.Raw[0] != '-' {
			l.values[l.reading] = v.String()
		}
		l.reading = ""
	}
}

// check compares all copies with the value of their key.
func (c *copier) check(key, value string) {
	for _, s := range c.w.servers {
		l := c.lines[s]
		if l == nil {
			continue
		}
		text, known := l.values[key]
		if !known {
			continue
		}
		c.w.sometimes("copy compared")
		if text != value {
			c.w.Failf("a client has the copy %s of %s from %s, but the value is %s", text, key, s.name, value)
		}
	}
}
