package clustertest

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// outbox checks that the writes and PUBLISH commands in one pipeline take effect in order. Each write creates a key,
// and each message carries its position in the pipeline.
//
// Once a message has arrived, a reader must find the keys of all earlier successful writes. Conversely, when the reader
// finds a key, another client (the witness) publishes that key's position on the node that runs the pipeline. A node's
// messages stay in order, so no earlier message from the pipeline may arrive after the witness's. In addition, two
// subscribers, one of which uses a pattern, must receive all messages in the same order.
type outbox struct {
	w    *World
	name string // the channel name, and the prefix of the keys

	writer, reader, witness *nodetest.Line
	lines                   []*nodetest.Line
	ended                   bool

	steps   []outboxStep
	replies int          // number of replies that the writer has received
	reads   []outboxRead // reads in flight
	polls   int
	found   int      // the highest key position that the witness has published
	heard   [2][]int // the positions that each subscriber received; the witness's are negative
}

// outboxStep is a write or a message.
type outboxStep struct {
	key       string // "" for a message
	replies   int    // number of commands in the pipeline up to and including this step
	succeeded bool
	overtaken bool // the key was missing after a later message had arrived
}

// outboxRead is a check for the existence of a step's key.
type outboxRead struct {
	step int
	due  bool // a later message has arrived, so the key must exist
}

const (
	outboxSteps = 6
	outboxPolls = 24 // maximum number of reads that poll for keys
)

// sendOutboxes keeps sending pipelines until the fault phase ends.
func (w *World) sendOutboxes(number int) {
	w.rest(min(w.Plan.Think, time.Second/2), func() {
		if w.healing {
			return
		}
		w.sendOutbox(number)
		w.After(rushGap, func() { w.sendOutboxes(number + 1) })
	})
}

// checkOutboxes sends a few pipelines to a cluster at rest, because most of those sent during the fault phase fail
// early.
func (w *World) checkOutboxes() {
	var all []*outbox
	for i := range 12 {
		all = append(all, w.sendOutbox(-i))
		w.pass(w.upTo(rushGap))
	}
	w.until(restWithin, func() string {
		if slices.ContainsFunc(all, func(o *outbox) bool { return len(o.lines) > 0 }) {
			return "a pipeline with messages lacks a reply"
		}
		return ""
	})
}

// sendOutbox starts a pipeline on a random server, unless that server or the reader's server is down.
func (w *World) sendOutbox(number int) *outbox {
	o, at, readsAt := &outbox{w: w, name: fmt.Sprint("outbox", number)}, w.anyServer(), w.anyServer()
	if leader := w.leader(1); leader != nil && !w.OneIn(4) { // the leader is the first to learn of a commit
		readsAt = leader
	}
	if at.up && readsAt.up {
		o.start(at, readsAt)
	}
	return o
}

func (o *outbox) start(at, readsAt *server) {
	o.writer, o.reader = o.connect(at, o.written), o.connect(readsAt, o.read)
	o.witness = o.connect(at, func(nodetest.Reply) {})
	confirmed := 0
	for i, command := range []string{"SUBSCRIBE", "PSUBSCRIBE"} {
		o.connect(at, func(r nodetest.Reply) {
			if r.Kind == resp.KindError {
				o.end()
			} else if last := r.List[len(r.List)-1]; last.Kind != resp.KindInt {
				o.received(i, string(last.Text))
			} else if confirmed++; confirmed == len(o.heard) {
				o.send()
			}
		}).SendCommands([]string{command, o.name})
	}
}

// connect opens a connection for a client that is not cluster-aware. The connection is faster than the links between
// nodes, so that it can observe even a brief reordering.
func (o *outbox) connect(s *server, replied func(nodetest.Reply)) *nodetest.Line {
	l := s.connect(func() time.Duration { return time.Microsecond }, func(r nodetest.Reply) {
		if !o.ended {
			replied(r)
		}
	}, func() { o.w.After(0, o.end) })
	l.Forward()
	o.lines = append(o.lines, l)
	return l
}

func (o *outbox) end() {
	o.ended = true
	for _, l := range o.lines {
		if !l.Ended() {
			l.Close()
		}
	}
	o.lines = nil
}

// send generates a random pipeline and sends it.
func (o *outbox) send() {
	var pipeline [][]string
	prefix := []string{o.name, "{" + o.name + "}"}[o.w.Rand.IntN(2)]
	writes := o.w.OneIn(2)
	for i := range outboxSteps {
		var step outboxStep
		if writes {
			step.key = fmt.Sprint(prefix, ":", i)
			pipeline = append(pipeline, o.drawWrite(step.key)...)
		} else {
			pipeline = append(pipeline, []string{"PUBLISH", o.name, strconv.Itoa(i)})
		}
		step.replies = len(pipeline)
		o.steps = append(o.steps, step)
		if !o.w.OneIn(4) {
			writes = !writes
		}
	}
	o.writer.SendCommands(pipeline...)
	o.poll(1 + o.w.Rand.IntN(outboxSteps/2))
}

// drawWrite returns a randomly chosen sequence of commands that creates key.
func (o *outbox) drawWrite(key string) [][]string {
	all := [][][]string{
		{{"SET", key, "v"}},
		{{"MSET", key, "v"}},
		{{"HSET", key, "f", "v"}},
		{{"INCR", key}},
		{{"RPUSH", key, "v"}},
		{{"EVAL", "return redis.call('INCR', KEYS[1])", "1", key}},
		{{"MULTI"}, {"SET", key, "v"}, {"EXEC"}},
	}
	return all[o.w.Rand.IntN(len(all))]
}

func (o *outbox) written(r nodetest.Reply) {
	o.replies++
	if r.Kind == resp.KindError || len(r.List) > 0 && r.List[0].Kind == resp.KindError {
		o.end() // a failed write may still take effect, even after later ones
		return
	}
	if i := slices.IndexFunc(o.steps, func(s outboxStep) bool { return s.replies == o.replies }); i >= 0 {
		o.steps[i].succeeded = true
		o.checkWrite(i)
		if i == len(o.steps)-1 {
			o.w.After(tailTime, o.end)
		}
	}
}

// poll checks for the key of the first write at or after position from.
func (o *outbox) poll(from int) {
	next := slices.IndexFunc(o.steps[from:], func(s outboxStep) bool { return s.key != "" })
	if o.polls++; next >= 0 && o.polls <= outboxPolls && !o.ended {
		o.ask(outboxRead{step: from + next})
	}
}

func (o *outbox) ask(r outboxRead) {
	o.reads = append(o.reads, r)
	o.reader.SendCommands([]string{"EXISTS", o.steps[r.step].key})
}

func (o *outbox) read(r nodetest.Reply) {
	asked := o.reads[0]
	o.reads = o.reads[1:]
	switch {
	case r.Kind != resp.KindInt:
	case asked.due:
		o.steps[asked.step].overtaken = r.Int == 0
		o.checkWrite(asked.step)
		o.w.sometimes("write read after a later message")
	case r.Int == 0:
		o.w.After(o.w.upTo(wireDelay+(o.w.Plan.SyncMax+o.w.Plan.Distance)/4), func() { o.poll(asked.step) })
	default:
		o.witness.SendCommands([]string{"PUBLISH", o.name, strconv.Itoa(-asked.step)})
		o.poll(asked.step + 1)
	}
}

func (o *outbox) checkWrite(i int) {
	if s := o.steps[i]; s.succeeded && s.overtaken {
		o.w.Failf("a message has overtaken the write of %s, which precedes it in its pipeline", s.key)
	}
}

func (o *outbox) received(subscriber int, text string) {
	i, err := strconv.Atoi(text)
	o.heard[subscriber] = append(o.heard[subscriber], i)
	both := min(len(o.heard[0]), len(o.heard[1]))
	switch {
	case err != nil || !slices.Equal(o.heard[0][:both], o.heard[1][:both]):
		o.w.Failf("two subscribers of %s at one server get different messages: %v", o.name, o.heard)
	case subscriber > 0:
	case i < 0:
		o.found = -i
		o.w.sometimes("write of a pipeline witnessed")
	case i < o.found:
		o.w.Failf("the write of %s has overtaken message %d, which precedes it in its pipeline",
			o.steps[o.found].key, i)
	case i > 0 && o.steps[i-1].key != "":
		o.ask(outboxRead{step: i - 1, due: true})
	}
}
