package clustertest

import (
	"bytes"
	"strconv"
	"strings"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// bulker sends long pipelines, which occasionally do not fit in one log entry. Each step adds 2 to a counter, reads it,
// or fails on purpose, so the replies reveal any step that is lost, repeated, partly applied or reordered.
type bulker struct {
	w         *World
	name      string
	pipelines int
	checked   int // number of counter values checked

	due    []bulkStep // one per command in flight; the zero value for MULTI and queued commands
	count  int64      // as of the last reply
	doubts int64      // how much the steps with an unknown outcome may still add
}

// bulkStep is a command or transaction. If it succeeds, its reply ends with the counter's value. In its commands, KEY
// is a placeholder for the counter's key.
type bulkStep struct {
	commands []string
	adds     int64
}

var bulkSteps = []bulkStep{
	{[]string{"INCRBY KEY 2"}, 2},
	{[]string{"GET KEY"}, 0},
	{[]string{"MULTI", "INCR KEY", "INCR KEY", "EXEC"}, 2},
	{[]string{"MULTI", "SET {KEY}absent PADDING XX", "INCRBY KEY 2", "GET KEY", "EXEC"}, 2},
	{[]string{"MULTI", "GET KEY", "EXEC"}, 0},
	{[]string{"MULTI", "INCR KEY", "INCR", "EXEC"}, 0}, // EXEC fails
}

func (w *World) newBulker(name string) *bulker {
	b := &bulker{w: w, name: name}
	w.After(w.upTo(time.Second), b.next)
	return b
}

// next sends a pipeline for a new counter on a new connection, unless one is in flight.
func (b *bulker) next() {
	w := b.w
	if w.healing {
		return
	}
	w.rest(max(w.Plan.Think, 200*time.Millisecond), b.next)
	s := w.anyServer()
	if !s.up || len(b.due) > 0 {
		return
	}
	b.pipelines++
	b.count, b.doubts = 0, 0
	var l *nodetest.Line
	number := b.pipelines
	l = w.connect(s, func(r nodetest.Reply) {
		if b.replied(r); len(b.due) == 0 {
			l.Close()
		}
	}, func() {
		if b.pipelines == number {
			b.due = nil
		}
	})
	l.Forward()
	l.Send(b.draw())
}

// draw generates a random pipeline.
func (b *bulker) draw() (request []byte) {
	w, steps, padding := b.w, 10, "x"
	switch {
	case w.OneIn(200):
		steps, padding = 100, strings.Repeat("x", 80_000)
		w.sometimes("pipeline longer than an entry")
	case w.OneIn(8):
		steps = 200
	}
	names := strings.NewReplacer("KEY", b.name+":"+strconv.Itoa(b.pipelines), "PADDING", padding)
	kinds := len(bulkSteps)
	if padding == "x" && w.OneIn(3) {
		kinds = 2 // no transactions
	}
	for range steps {
		step := bulkSteps[w.Rand.IntN(kinds)]
		for _, command := range step.commands {
			request = resp.AppendCommandString(request, strings.Split(names.Replace(command), " ")...)
			b.due = append(b.due, bulkStep{})
		}
		b.due[len(b.due)-1] = step
	}
	return request
}

func (b *bulker) replied(r nodetest.Reply) {
	step, v := b.due[0], r.Value
	b.due = b.due[1:]
	if v.Kind == resp.KindError {
		if bytes.HasPrefix(v.Text, []byte("UNKNOWN")) {
			b.doubts += step.adds
		}
		return
	}
	if (v.Kind == resp.KindSimple) != (step.commands == nil) || len(v.List) != max(0, len(step.commands)-2) {
		b.w.Failf("a long pipeline gets %.100q for %q", r.Raw, step.commands)
	}
	if step.commands == nil {
		return
	}
	if len(v.List) > 0 {
		v = v.List[len(v.List)-1]
	}
	count, minCount := v.Int, b.count+step.adds
	if v.Kind != resp.KindInt {
		count, _ = resp.ParseInt(v.Text) // a missing key counts as 0
	}
	if count < minCount || count > minCount+b.doubts || count%2 != 0 {
		b.w.Failf("%q of a long pipeline counts %d, want %d and up to %d more",
			step.commands, count, minCount, b.doubts)
	}
	b.count, b.doubts = count, b.doubts-(count-minCount)
	b.checked++
}
