package session

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"duva/cache"
	"duva/cache/script"
	"duva/resp"
)

// Tally counts the commands of all sessions: INFO's commandstats, latencystats and errorstats.
//
// The connections' goroutines count commands when they send the replies, so the actors have no work with
// it. Neighbouring calls of one command cost two atomic additions, and one more for each batch. The
// counters exist in several copies (stripes), and each client uses one of them, so that these additions
// rarely collide.
//
// Commands that can be slow count with their own times, and quick ones with a share: see slow.go. The share of commands
// that the session runs itself includes parsing. It is known only if the round has no other commands; otherwise these
// commands are missing in the histograms.
type Tally struct {
	table    *cache.Table
	stripes  [tallyStripes][]counter // by Command.ID
	used     []atomic.Bool           // by Command.ID: INFO skips the counters of the other commands
	tracking atomic.Bool             // whether to keep histograms

	mu     sync.Mutex
	errors map[string]int64 // by error code
}

const (
	tallyStripes = 8 // a power of two

	// maxErrorCodes limits the number of error codes. A further code is not counted. Only scripts can invent codes.
	maxErrorCodes = 128
)

// counter counts one command.
type counter struct {
	calls, nanos, refused, failed atomic.Int64
	clock                         atomic.Pointer[clock] // 3 KB; nil until the command is first timed
}

// Count has the figures of one command.
type Count struct {
	Command *cache.Command
	Calls   int64         // calls that were run
	Spent   time.Duration // their total time
	Refused int64         // calls that were not run: wrong number of arguments, no password, no memory
	Failed  int64         // calls that were run and returned an error
}

// Latency is the distribution of the times that a command took.
type Latency struct {
	Command   *cache.Command
	Histogram Histogram
}

// ErrorCount is the number of replies with one error code.
type ErrorCount struct {
	Code  string // "ERR"
	Count int64
}

// NewTally makes a tally for the commands of a table. It keeps no histograms until Track(true).
func NewTally(table *cache.Table) *Tally {
	t := &Tally{table: table, used: make([]atomic.Bool, len(table.All())), errors: map[string]int64{}}
	for i := range t.stripes {
		t.stripes[i] = make([]counter, len(table.All()))
	}
	return t
}

// Track turns the histograms on or off. Existing ones stay.
func (t *Tally) Track(on bool) { t.tracking.Store(on) }

// Reset sets all figures to zero.
func (t *Tally) Reset() {
	for i := range t.stripes {
		for j := range t.stripes[i] {
			c := &t.stripes[i][j]
			c.calls.Store(0)
			c.nanos.Store(0)
			c.refused.Store(0)
			c.failed.Store(0)
			c.clock.Store(nil)
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	clear(t.errors)
}

// counter returns the counter of a command in a stripe, for a change.
func (t *Tally) counter(stripe []counter, cmd *cache.Command) *counter {
	if used := &t.used[cmd.ID]; !used.Load() { // a store each time would move the flag between the processors
		used.Store(true)
	}
	return &stripe[cmd.ID]
}

// Commands returns the figures of all commands that were called or refused, in the order of the table.
func (t *Tally) Commands() (list []Count) {
	for id, cmd := range t.table.All() {
		if !t.used[id].Load() {
			continue
		}
		sum := Count{Command: cmd}
		for i := range t.stripes {
			c := &t.stripes[i][id]
			sum.Calls += c.calls.Load()
			sum.Spent += time.Duration(c.nanos.Load())
			sum.Refused += c.refused.Load()
			sum.Failed += c.failed.Load()
		}
		if sum.Calls+sum.Refused > 0 {
			list = append(list, sum)
		}
	}
	return list
}

// Latencies returns all histograms that have counted something, in the order of the table.
func (t *Tally) Latencies() (list []Latency) {
	for _, cmd := range t.table.All() {
		if l, ok := t.Latency(cmd); ok {
			list = append(list, l)
		}
	}
	return list
}

// Latency returns the histogram of a command. ok is false if it is empty.
func (t *Tally) Latency(cmd *cache.Command) (l Latency, ok bool) {
	l.Command = cmd
	for i := range t.stripes {
		if k := t.stripes[i][cmd.ID].clock.Load(); k != nil {
			k.addTo(&l.Histogram)
		}
	}
	return l, l.Histogram.Count > 0
}

// Errors returns the number of errors by code, in alphabetical order.
func (t *Tally) Errors() (list []ErrorCount) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for code, n := range t.errors {
		list = append(list, ErrorCount{code, n})
	}
	slices.SortFunc(list, func(a, b ErrorCount) int { return strings.Compare(a.Code, b.Code) })
	return list
}

// CountError counts an error by its first word.
func (t *Tally) CountError(code []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, known := t.errors[string(code)]; !known && len(t.errors) >= maxErrorCodes {
		return
	}
	t.errors[string(code)]++
}

// CountUnblocked counts the reply to a command that has blocked, if it is an error. Its round has counted the call.
func (t *Tally) CountUnblocked(cmd *cache.Command, reply *resp.Reply) {
	var start resp.Mark
	if reply.Failed(start, reply.Mark()) {
		t.CountError(reply.Code(start))
		t.counter(t.stripes[0], cmd).failed.Add(1)
	}
}

// CountScripted counts a command of a script. Its time is a part of the script's. Each engine that runs scripts has a number of its own.
func (t *Tally) CountScripted(engine int, cmd *cache.Command, outcome script.Outcome) {
	n := t.counter(t.stripes[engine&(tallyStripes-1)], cmd)
	switch outcome {
	case script.Refused:
		n.refused.Add(1)
	case script.Failed:
		n.failed.Add(1)
		fallthrough
	default:
		n.calls.Add(1)
	}
}

// Count counts the commands of the round that have been run, for the client with this id. Call it before
// each Emit, while all replies are still in the round.
func (r *Round) Count(t *Tally, id int64) {
	if r.txns.parts {
		r.ConcludeConvoy()
	}
	stripe, tracking := t.stripes[id&(tallyStripes-1)], t.tracking.Load()
	if d := r.timing.uncounted; d != 0 {
		t.counter(stripe, r.calls[r.emitted].Cmd).nanos.Add(int64(d))
		r.timing.uncounted = 0
	}
	for r.counted < len(r.calls) {
		c := &r.calls[r.counted]
		reply, ran := r.ran(c)
		if ran && r.invoked > 0 && c.Cmd != nil {
			r.noteDenials(c)
			r.auditScript(c)
		}
		switch {
		case !ran:
			return
		case c.fine(reply):
			r.countAlike(t.counter(stripe, c.Cmd), c.Cmd, tracking)
		default:
			r.counted++
			share, measured := r.timeOf(c)
			t.countFailure(stripe, c, reply, share, tracking && measured)
		}
	}
}

// countAlike counts a successful call and the calls of the same command that follow it. For a pipeline of
// one command this takes two atomic additions in all, and one for each batch if histograms are kept.
func (r *Round) countAlike(counter *counter, cmd *cache.Command, tracking bool) {
	rest, calls, nanos := r.calls[r.counted:], 0, int64(0)
	r.alike.lowest, r.alike.highest = r.used(), own
	for ; calls < len(rest); calls++ {
		if rest[calls].Spent == 0 {
			calls += r.addQuick(rest[calls:], cmd)
		}
		if calls == len(rest) {
			break
		}
		c := &rest[calls]
		if reply, ran := r.ran(c); !ran || c.Cmd != cmd || c.refused || reply.Failed(c.From, c.To) {
			break
		}
		if c.Spent == 0 {
			r.alike.add(c.by)
			continue
		}
		nanos += int64(c.Spent)
		if tracking {
			counter.time(1, c.Spent)
		}
	}
	r.counted += calls
	for by := r.alike.lowest; by <= r.alike.highest; by++ {
		n := r.alike.calls[by+1]
		if n == 0 {
			continue
		}
		r.alike.calls[by+1] = 0
		share, measured := r.share(by)
		nanos += n * int64(share)
		if tracking && measured {
			counter.time(n, share)
		}
	}
	counter.calls.Add(int64(calls))
	counter.nanos.Add(nanos)
}

// addQuick is the usual case of countAlike, in a loop that calls no function. It adds the first calls to r.alike while
// they have the command, a short and successful reply from a batch, and no time of their own. It returns their number.
func (r *Round) addQuick(calls []call, cmd *cache.Command) int {
	for i := range calls {
		c := &calls[i]
		if c.Cmd != cmd || c.by == own || c.refused || c.Spent != 0 {
			return i
		}
		if b := &r.batches[c.by]; b.First == &c.Call || b.Reply.MayHaveFailed(c.From, c.To) {
			return i
		}
		r.alike.add(c.by)
	}
	return len(calls)
}

// alikeCalls counts the neighbouring calls of one command that have only a share of some time.
type alikeCalls struct {
	calls           []int64 // by own, then by batch; all zero outside countAlike
	lowest, highest int     // of the batches that have calls
}

func (a *alikeCalls) add(by int) {
	n := &a.calls[by+1]
	if *n == 0 {
		a.lowest, a.highest = min(a.lowest, by), max(a.highest, by)
	}
	*n++
}

// ran returns the reply that contains the reply to a call, and reports whether the call has been run.
func (r *Round) ran(c *call) (reply *resp.Reply, ran bool) {
	if c.by == own {
		return &r.mine, true
	}
	b := &r.batches[c.by]
	return &b.Reply, b.First != &c.Call
}

// fine reports whether a call was run and did not return an error.
func (c *call) fine(reply *resp.Reply) bool {
	return c.Cmd != nil && !c.refused && !reply.Failed(c.From, c.To)
}

// countFailure counts a call that was refused or returned an error.
func (t *Tally) countFailure(stripe []counter, c *call, reply *resp.Reply, share time.Duration, track bool) {
	if !reply.Failed(c.From, c.To) {
		return // the session closed the connection without a reply
	}
	code := reply.Code(c.From)
	t.CountError(code)
	if c.Cmd == nil {
		return
	}
	n := t.counter(stripe, c.Cmd)
	if c.refused || string(code) == "OOM" {
		n.refused.Add(1)
		return
	}
	n.calls.Add(1)
	n.failed.Add(1)
	n.nanos.Add(int64(share))
	if track {
		n.time(1, share)
	}
}
