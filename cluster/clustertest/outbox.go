package clustertest

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// outbox checks that the writes and the messages of one pipeline take effect in their order. Each write creates a key,
// and each message has its position in the pipeline.
//
// After a message, a reader must find the keys of all earlier writes that succeed. And when it has found a key, it
// publishes that position at the node of the pipeline. The messages of a node keep their order, so no earlier message
// of the pipeline may follow. Two subscribers, one of them with a pattern, must also get all messages in one order.
type outbox struct {
	w    *World
	name string // of the channel; also the prefix of the keys

	writer, reader, witness *nodetest.Line
	lines                   []*nodetest.Line
	ended                   bool

	steps   []outboxStep
	replies int          // to the writer
	reads   []outboxRead // in flight
	polls   int
	found   int      // the highest position of a key that the witness has published
	heard   [2][]int // by subscriber: positions, which are negative for those of the witness
}

// outboxStep is a write or a message.
type outboxStep struct {
	key       string // "": it is a message
	replies   int    // of the pipeline up to its end
	succeeded bool
	overtaken bool // its key was missing after a later message
}

// outboxRead asks for the key of a step.
type outboxRead struct {
	step int
	due  bool // a later message has arrived
}

const (
	outboxSteps = 6
	outboxPolls = 24 // limits the reads that wait for a key
)

// sendOutboxes sends one pipeline after another, until the faults end.
func (w *World) sendOutboxes(number int) {
	w.rest(min(w.Plan.Think, time.Second/2), func() {
		if w.healing {
			return
		}
		w.sendOutbox(number)
		w.After(rushGap, func() { w.sendOutboxes(number + 1) })
	})
}

// checkOutboxes sends some pipelines to a cluster at rest. During the faults, most of them end early with an error.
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

// sendOutbox begins a pipeline at a random server, if that runs.
func (w *World) sendOutbox(number int) *outbox {
	o, at, readsAt := &outbox{w: w, name: fmt.Sprint("outbox", number)}, w.anyServer(), w.anyServer()
	if leader := w.leader(1); leader != nil && !w.OneIn(4) { // it is the first to know of a commit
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

// connect opens a connection of a client that knows no clusters. It is faster than the links between the nodes, so that
// it sees even a brief disorder.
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

// send draws the pipeline and sends it.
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

// drawWrite returns commands that create a key.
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
		o.end() // the write may take effect after later ones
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

// poll asks for the first key from a position on.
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
		o.w.Failf("the write of %s has overtaken message %d, which precedes it in its pipeline", o.steps[o.found].key, i)
	case i > 0 && o.steps[i-1].key != "":
		o.ask(outboxRead{step: i - 1, due: true})
	}
}
