package clustertest

import (
	"strconv"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// pipeliner is a client that is not cluster-aware. It sends pipelines in which each step is followed by an ECHO of a
// unique number. Reply n must belong to command n, so each number must come back in its place, unless the connection
// ends.
type pipeliner struct {
	w     *World
	line  *nodetest.Line // nil while disconnected
	due   []string       // for each command in flight, its number if it is an ECHO, or ""
	marks int
}

// pipelinedSteps are commands whose replies take different paths between nodes.
var pipelinedSteps = [][][]string{
	{{"INCR", "piped"}},
	{{"GET", "piped"}},
	{{"DEL", "piped:a", "piped:b"}},
	{{"EVAL", "return redis.call('INCR', KEYS[1])", "1", "piped"}},
	{{"BLPOP", "piped:a", "0.01"}},
	{{"MULTI"}, {"INCR", "piped"}, {"EXEC"}},
	{{"WATCH", "piped"}, {"MULTI"}, {"INCR", "piped"}, {"EXEC"}},
}

func (w *World) newPipeliner() {
	w.After(w.upTo(time.Second), (&pipeliner{w: w}).next)
}

// next sends a pipeline, unless the last one is still in flight.
func (c *pipeliner) next() {
	w := c.w
	if w.healing {
		return
	}
	w.rest(w.Plan.Think, c.next)
	if s := w.anyServer(); c.line == nil && s.up {
		c.connect(s)
	}
	if c.line != nil && len(c.due) == 0 {
		for range 3 {
			c.send(pipelinedSteps[w.Rand.IntN(len(pipelinedSteps))])
		}
	}
}

func (c *pipeliner) connect(s *server) {
	var opened *nodetest.Line
	end := func() {
		if c.line == opened {
			c.line, c.due = nil, nil
		}
	}
	opened = c.w.Line(s.host, s.member.Node, c.w.net.delay, c.replied, end)
	opened.Forward()
	c.line = opened
	s.lines = append(s.lines, &line{to: s, line: opened, orphan: func(string) { end() }})
}

func (c *pipeliner) send(step [][]string) {
	var all []byte
	for _, args := range step {
		all, c.due = resp.AppendCommandString(all, args...), append(c.due, "")
	}
	c.marks++
	mark := "#" + strconv.Itoa(c.marks)
	c.due = append(c.due, mark)
	c.line.Send(resp.AppendCommandString(all, "ECHO", mark))
}

func (c *pipeliner) replied(r nodetest.Reply) {
	mark := ""
	if len(r.Text) > 0 && r.Text[0] == '#' {
		mark = string(r.Text)
	}
	if len(c.due) == 0 || c.due[0] != mark {
		c.w.Failf("a reply of a pipeline belongs to another command: got %q while the marks %q are due", r.Raw, c.due)
		return
	}
	c.due = c.due[1:]
}
