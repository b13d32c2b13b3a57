package session

import (
	"math"
	"time"

	"duva/cache"
	"duva/resp"
)

// Limits of a round. Further commands stay in the session's buffer until the replies of this round have
// been emitted. This also limits the memory for replies that the client does not read.
const (
	fewCalls    = 16   // calls for which a new round has room; few, because many clients of a cluster keep their rounds while they wait for a log
	maxCalls    = 128  // commands in a round, unless it is long: see round_long.go
	maxHoldKeys = 1024 // keys in a Hold round; limits how long other clients wait for it
)

// Kind says how to run a round.
type Kind uint8

const (
	Idle    Kind = iota // nothing to run: the session needs input, or is closing
	Replied             // only commands that the session has run itself: emit the replies
	Spread              // one batch for each target: see order.go
	Hold                // one batch, to be run while all its owners are held
	Walk                // one command that visits the keyspace in slices
	Node                // one command for the node
	Forward             // one command for the leader of its shard: let that node run NodeCall
	Flush               // FLUSHALL in a cluster: one batch for each shard, but one reply
	Log                 // one batch with a write, to be run when the node's log has it: see Shared.SetLogged
	Exec                // a transaction: see StepExec
)

// own stands for the session itself where other values of call.by are numbers of batches.
const own = -1

// call is a command in a round.
type call struct {
	cache.Call
	by      int  // the number of the batch that has the call, or own
	silent  bool // drop the reply
	refused bool // not run; Cmd may still be set, for the statistics
	caching bool // CLIENT CACHING applies to it, which matters if it is admitted again

	replied uint32 // bytes of a reply with a remainder so far, at most math.MaxUint32: see Sized
}

// Round has the commands that a session wants to run, and their replies. The session's driver owns it, and
// may use it for any session after the replies have been emitted and Reset was called.
type Round struct {
	kind Kind
	tables
	heldKeys int        // keys of the Hold round so far
	traits   traits     // of all calls: see keepsOrder
	fetched  int        // calls that return a string value
	silence  bool       // there may be calls with silent set
	emitted  int        // calls whose replies have been emitted
	halfway  bool       // part of the next reply has been emitted as well:
	at       resp.Mark  // the bytes before this mark
	tail     bool       // the next reply has been emitted but for its remainder
	counted  int        // calls that Count has counted
	alike    alikeCalls // scratch space of Count
	shown    int        // calls that Ran has passed to f
	sized    int        // calls that Sized has looked at
	reported []bool     // whether Slow has reported the calls by own, then by batch
	spent    time.Duration
	timing   roundTiming
	clock    func() time.Duration // see SetClock; it may be nil

	routes  *Routes       // where the round's commands run; nil: the node stands alone
	targets []int         // see Targets
	numbers []uint16      // by target: 1 + its position in targets; 0: the round does not need it
	batches []cache.Batch // of a Spread round: one for each target, in the order of targets. Of a Hold round: only the first
	legs    legs          // the batches that other nodes run
	mine    resp.Reply    // the session's own replies

	invoked       int  // number of invocations in use
	messages      int  // see Messages
	publishes     bool // see Publishes
	parallelReads bool // it has reads of several shards, and must not run: see joinsParallelRead
	long          long
	txns          pipelinedTxns

	walk    *cache.Walk
	alone   int // the call that the node runs
	exec    exec
	sizes   Sizes
	sampler            // keeps its state when the round is emptied
	args    *arguments // of a shared round; nil: it has never been one
}

// NewRound makes a round for sessions that use the layout.
func NewRound(layout *cache.Layout, sizes Sizes) *Round {
	r := &Round{
		sizes:   sizes.orDefaults(),
		tables:  tables{calls: make([]call, 0, fewCalls), keys: make([]cache.Key, 0, fewCalls)},
		numbers: make([]uint16, layout.Shards), // there are at least as many shards as owners
	}
	r.mine.Bounds = sizes.Bounds
	r.addBatch()
	return r
}

// addCall adds an empty call. It may move all other calls.
func (r *Round) addCall() *call {
	n := len(r.calls)
	if n == cap(r.calls) {
		r.grow()
	}
	r.calls = r.calls[:n+1]
	return &r.calls[n]
}

// grow makes room for more calls.
func (r *Round) grow() {
	r.calls = append(make([]call, 0, max(maxCalls, 2*len(r.calls))), r.calls...)
	r.relink()
}

// relink makes the batches link the calls at their new places.
func (r *Round) relink() {
	for i := range r.used() {
		r.batches[i].First = nil
	}
	for i := range r.calls {
		if c := &r.calls[i]; c.by != own {
			r.batches[c.by].Add(&c.Call)
		}
	}
}

// batch adds a call to the batch c.by.
func (r *Round) batch(c *call, proto int8) {
	if c.by == len(r.batches) {
		r.addBatch()
	}
	b := &r.batches[c.by]
	b.Reply.Proto = proto
	b.Add(&c.Call)
}

// addBatch makes room for the batch of one more target.
func (r *Round) addBatch() {
	reply := resp.Reply{Bounds: r.sizes.Bounds}
	r.batches = append(r.batches, cache.Batch{Full: r.sizes.Batch, Reply: reply, Clock: r.clock})
	r.alike.calls = make([]int64, 1+len(r.batches))
	r.reported = append(r.reported, make([]bool, 1+len(r.batches)-len(r.reported))...)
}

// Targets returns the actors that the round needs. Those of a Hold round are owners, in ascending order. Those of a
// Spread round are in the order of their first commands: owners if the node stands alone, shards in a cluster.
func (r *Round) Targets() []int { return r.targets }

// Routes returns the routes by which the round was filled. nil: the node stands alone.
func (r *Round) Routes() *Routes { return r.routes }

// Batch returns the batch for Targets()[n] in a Spread round.
func (r *Round) Batch(n int) *cache.Batch { return &r.batches[n] }

// Together returns the only batch of a Hold or Log round.
func (r *Round) Together() *cache.Batch { return &r.batches[0] }

// Walk returns the walk of a Walk round.
func (r *Round) Walk() *cache.Walk { return r.walk }

// NodeCall returns the command of a Node round, or the next command for the node in a transaction. Its Reply is set.
func (r *Round) NodeCall() *cache.Call { return &r.calls[r.alone].Call }

// Calls returns the number of commands in the round.
func (r *Round) Calls() int {
	if r.kind == Flush {
		return 1
	}
	return len(r.calls)
}

// Requests returns the number of the client's commands that the round answers. Those that a transaction has queued have
// had their replies before.
func (r *Round) Requests() int {
	if r.exec.on {
		return r.exec.header + 1
	}
	n := r.Calls()
	for i := 0; r.txns.present() && i < len(r.calls); i++ {
		if r.continuesExec(i) {
			n--
		}
	}
	return n
}

// FinishWalk appends the reply of a walk that is done.
func (r *Round) FinishWalk() {
	r.walk.Finish()
	r.FinishNode()
}

// FinishNode ends the reply to NodeCall.
func (r *Round) FinishNode() {
	c := &r.calls[r.alone]
	c.To = r.mine.End(c.From)
}

// Emit appends the replies to out in the order of the commands. more is true if the driver has to write
// out, empty it and call Emit again. There are two reasons: out has reached Sizes.Emit, perhaps in the middle of a
// reply, or the next bytes do not exist yet. See Resume and Remainder. Until then large pieces of
// out alias the round.
func (r *Round) Emit(out *resp.Reply) (more bool) {
	if r.emitted == 0 && !r.halfway && out.Len() == 0 {
		// Shared values may be packed, and must then be unpacked one by one.
		if src := r.only(); src != nil && src.Held() <= r.sizes.Batch && src.Shared() == 0 {
			out.Swap(src)
			r.emitted = len(r.calls)
			return out.Len() >= r.sizes.Emit
		}
	}
	for r.emitted < len(r.calls) {
		if r.tail && r.emitRemainder(out) {
			return true
		}
		if r.emitted == len(r.calls) {
			break
		}
		first := &r.calls[r.emitted]
		last := first
		src := &r.mine
		var stop *cache.Call // the first call that its batch has not run
		if first.by != own {
			b := &r.batches[first.by]
			if src, stop = &b.Reply, b.First; stop == &first.Call {
				return true
			}
		}
		if r.publishes && first.Count != nil {
			if r.emitted++; !first.silent {
				out.Int(*first.Count)
			}
			continue
		}
		// Neighbouring replies from one batch are copied as one piece, unless the batch has large values.
		end := r.emitted + 1
		for ; end < len(r.calls) && !src.HasParts() && last.Remainder == nil; end++ {
			next := &r.calls[end]
			if next.by != first.by || next.silent != first.silent || &next.Call == stop {
				break
			}
			if r.publishes && next.Count != nil {
				break
			}
			last = next
		}
		if !first.silent {
			from := first.From
			if r.halfway {
				from = r.at
				src.Free(from)
			}
			r.at = out.Join(src, from, last.To, r.sizes.Emit, r.sizes.Emit)
			if r.halfway = r.at != last.To; r.halfway {
				return true
			}
			if last.Remainder != nil {
				r.emitted, r.tail, r.at = end-1, true, resp.Mark{}
				continue
			}
		}
		r.emitted = end
		if out.Len() >= r.sizes.Emit {
			return true
		}
	}
	return false
}

// emitRemainder is Emit for the remainder of the next reply.
func (r *Round) emitRemainder(out *resp.Reply) (more bool) {
	rest := r.calls[r.emitted].Remainder
	end := rest.Part.Mark()
	r.at = out.Join(&rest.Part, r.at, end, r.sizes.Emit, r.sizes.Emit)
	if r.at != end || !rest.Done() {
		return true
	}
	r.calls[r.emitted].addReplied(rest.Part.Len())
	rest.Part = resp.Reply{} // a transaction may have thousands, whose last parts would add up
	r.tail = false
	r.emitted++
	return out.Len() >= r.sizes.Emit
}

// Remainder returns the remainder of a reply if its next part is needed: let its owner call Next. Call Remainder between
// two calls of Emit, when the output has been written. nil: no part is needed.
func (r *Round) Remainder() *cache.Remainder {
	if !r.tail {
		return nil
	}
	rest := r.calls[r.emitted].Remainder
	if rest.Done() || r.at != rest.Part.Mark() {
		return nil
	}
	r.calls[r.emitted].addReplied(rest.Part.Len())
	rest.Part.Recycle()
	r.at = resp.Mark{}
	return rest
}

// Silent reports whether the reply to the first command is dropped.
func (r *Round) Silent() bool { return r.calls[0].silent }

// Held returns the memory of the replies in bytes, without those that have been written. No batch may be running.
func (r *Round) Held() int {
	n := r.mine.Held()
	for i := range r.used() {
		n += r.batches[i].Reply.Held()
	}
	if r.tail {
		n += r.calls[r.emitted].Remainder.Part.Held()
	}
	return n
}

// Resume returns the number of the batch that must continue before the next reply is available. Call it between
// two calls of Emit. It empties the reply of that batch, all of which has been emitted.
func (r *Round) Resume() (n int, ok bool) {
	if r.kind == Flush {
		for n = range r.used() {
			if r.batches[n].First != nil {
				return n, true
			}
		}
		return 0, false
	}
	if r.kind == Exec {
		return 0, r.batches[0].First != nil
	}
	if r.emitted == len(r.calls) {
		return 0, false
	}
	c := &r.calls[r.emitted]
	if c.by == own || r.batches[c.by].First != &c.Call {
		return 0, false
	}
	r.recycle(c.by)
	switch b := &r.batches[c.by]; {
	case c.Spent != 0: // the batch keeps only the time of the call that has begun
		b.Spent, b.Timing.Spent = c.Spent, c.Spent
	case c.Job == nil: // the time of a job is the sum of its slices
		b.Spent = 0
	}
	return c.by, true
}

// recycle empties the reply of batch n, all of which has been emitted.
func (r *Round) recycle(n int) {
	r.batches[n].Reply.Recycle()
	r.batches[n].Ran, r.reported[n+1] = 0, false
	r.batches[n].Timing = cache.Timing{}
}

// Working reports whether the next command to answer runs in slices, and is not complete.
func (r *Round) Working() bool {
	if r.kind == Exec {
		return r.batches[0].Slices() > 0
	}
	return r.emitted < len(r.calls) && r.calls[r.emitted].Job != nil
}

// Ahead reports whether a stopped batch leaves a gap: some command after it has already been run.
func (r *Round) Ahead() bool {
	if r.kind != Spread || r.txns.on {
		return false // all commands run in order
	}
	ran := 0
	for i := range r.calls[r.emitted:] {
		if r.calls[r.emitted+i].by != own {
			ran++
		}
	}
	for i := range r.used() {
		for c := r.batches[i].First; c != nil; c = c.Next {
			ran--
		}
	}
	return ran > 0
}

// Defer changes the time at which the commands that have not been run take effect, in Unix milliseconds.
func (r *Round) Defer(now int64) {
	for i := range r.calls[r.emitted:] {
		if c := &r.calls[r.emitted+i]; c.by != own {
			c.Now = now
		}
	}
}

// Times appends the times of all commands that have a reply, in Unix milliseconds. The time of a command that the session
// has run itself is 0.
func (r *Round) Times(to []int64) []int64 {
	replies := r.calls
	if r.exec.on {
		replies = replies[:r.exec.header]
	}
	for i := range replies {
		if c := &replies[i]; !c.silent && !r.continuesExec(i) {
			to = append(to, c.Now)
		}
	}
	if r.exec.on && !r.calls[r.exec.header].silent {
		to = append(to, r.calls[len(r.calls)-1].Now) // EXEC, which has the only reply to the transaction
	}
	return to
}

// only returns the reply buffer that contains the replies to all commands, or nil if there are several.
func (r *Round) only() *resp.Reply {
	switch {
	case r.silence, r.kind == Exec:
		return nil
	case r.kind != Spread && r.kind != Hold && r.kind != Log:
		return &r.mine
	case r.mine.Len() > 0:
		return nil
	case r.used() == 1 && r.batches[0].First == nil && r.batches[0].Rests == 0:
		return &r.batches[0].Reply
	}
	return nil
}

// Reset empties the round. It also clears references to arguments and replies, so that a pooled round does
// not keep a client's data in memory.
func (r *Round) Reset() {
	for i := range r.used() {
		b := &r.batches[i]
		if b.Rests > 0 {
			r.abandon()
		}
		b.Abandon()
		b.Last, b.Full, b.Whole = nil, r.sizes.Batch, false
		b.Ran, b.Rests, b.Waits, b.Spent, b.Slice = 0, 0, 0, 0, 0
		b.Timing = cache.Timing{}
		b.Reply.Recycle()
	}
	for _, target := range r.targets {
		r.numbers[target] = 0
	}
	r.resetInvocations()
	if r.long.borrowed > 0 {
		r.shorten()
	}
	r.tables.empty(maxCalls)
	if r.exec.on || r.txns.parts {
		r.resetExec()
	}
	r.kind, r.heldKeys, r.emitted, r.messages, r.txns = Idle, 0, 0, 0, pipelinedTxns{}
	r.halfway, r.tail, r.at = false, false, resp.Mark{}
	r.counted, r.shown, r.sized, r.spent, r.silence = 0, 0, 0, 0, false
	r.traits, r.fetched, r.parallelReads, r.publishes = 0, 0, false, false
	r.timing = roundTiming{}
	clear(r.reported)
	r.targets, r.walk, r.routes = r.targets[:0], nil, nil
	if len(r.legs.all)+len(r.legs.regrouped) > 0 {
		r.legs.reset()
	}
	if r.args != nil {
		r.args.reset()
	}
	r.mine.Recycle()
}

// abandon gives up the remainders that have not been emitted.
func (r *Round) abandon() {
	for i := range r.calls {
		if rest := r.calls[i].Remainder; rest != nil {
			rest.Abandon()
		}
	}
}

// used returns the number of batches that have calls.
func (r *Round) used() int {
	switch r.kind {
	case Spread, Flush:
		return len(r.targets)
	case Hold, Log, Exec:
		return 1
	}
	return 0
}

// writes reports whether the round has a write.
func (r *Round) writes() bool {
	if r.kind != Spread && r.kind != Hold {
		return false
	}
	for i := range r.calls {
		if c := &r.calls[i]; c.by != own && c.Cmd.Flags&cache.Write != 0 {
			return true
		}
	}
	return false
}

// gather moves all commands into one batch, in their order.
func (r *Round) gather() {
	for i := range r.used() {
		r.batches[i].First, r.batches[i].Last = nil, nil
	}
	r.kind = Log
	for i := range r.calls {
		if c := &r.calls[i]; c.by != own {
			c.by = 0
			r.batches[0].Add(&c.Call)
		}
	}
}

// need adds a target to the round if it is new, and returns its position in targets.
func (r *Round) need(target int) int {
	if r.needs(target) {
		return int(r.numbers[target]) - 1
	}
	return r.addTarget(target)
}

// takesMore reports whether another command may join the round.
func (r *Round) takesMore() bool {
	shared := r.kind < Walk || r.messages == len(r.calls)
	return shared && r.heldKeys < maxHoldKeys && r.mine.Held() < r.sizes.Batch
}

// needs reports whether the round has a target.
func (r *Round) needs(target int) bool { return target < len(r.numbers) && r.numbers[target] != 0 }

// addTarget appends a target, and returns its position.
func (r *Round) addTarget(target int) int {
	r.targets = append(r.targets, target)
	r.number(len(r.targets) - 1)
	return len(r.targets) - 1
}

// number enters the target at position n into numbers, which grows with the splits of shards.
func (r *Round) number(n int) {
	for len(r.numbers) <= r.targets[n] {
		r.numbers = append(r.numbers, 0)
	}
	r.numbers[r.targets[n]] = uint16(n + 1)
}

// Complete reports whether the round has run its commands on keys, and has all their replies. No batch may be running.
func (r *Round) Complete() bool {
	if r.kind != Spread && r.kind != Log && r.kind != Hold || len(r.legs.all) > 0 || r.publishes && r.routes != nil {
		return false
	}
	for i := range r.used() {
		if b := &r.batches[i]; b.First != nil || b.Rests > 0 {
			return false
		}
	}
	return true
}

// MayWrite reports whether the round has a write or a script, also within a transaction.
func (r *Round) MayWrite() bool {
	for i := range r.calls {
		if c := &r.calls[i]; c.by != own && c.Cmd != nil && c.Cmd.Flags&cache.Write != 0 {
			return true
		}
	}
	return r.invoked > 0 || r.kind == Exec && r.exec.writes
}

// Stores returns the bytes of all arguments of the round's writes that have at least the given length.
func (r *Round) Stores(least int) (bytes int) {
	for i := range r.calls {
		c := &r.calls[i]
		if c.by == own || c.Cmd.Flags&cache.Write == 0 {
			continue
		}
		for _, arg := range c.Args {
			if len(arg) >= least {
				bytes += len(arg)
			}
		}
	}
	return bytes
}

// argumentFraming is more than the bytes that the protocol adds to an argument, or to a command.
const argumentFraming = 16

// Sized calls f for each command that has run since the last call, if the command has at least leastRequest bytes, or its reply at least
// leastReply. f gets both sizes, but one that is below its limit may be 0. Call Sized before each Emit.
func (r *Round) Sized(leastRequest, leastReply int64, f func(c *cache.Call, request, reply int64)) {
	if r.sized == 0 && len(r.calls) > 1 && r.Complete() && r.smallerThan(leastRequest, leastReply) {
		r.sized = len(r.calls)
	}
	for ; r.sized < len(r.calls); r.sized++ {
		c, src := &r.calls[r.sized], &r.mine
		if c.by != own {
			b := &r.batches[c.by]
			if b.First == &c.Call {
				return
			}
			src = &b.Reply
		}
		if c.refused || c.Cmd == nil || c.Args == nil || c.Cmd.Flags&cache.SkipSlowlog != 0 {
			continue
		}
		var request, reply int64
		switch {
		case c.Remainder != nil && !c.silent:
			if c.replied == 0 {
				c.addReplied(src.Span(c.From, c.To))
			}
			if !c.Remainder.Done() {
				return
			}
			reply = int64(c.replied) + int64(c.Remainder.Part.Len())
		case int64(src.Len()) >= leastReply:
			reply = int64(src.Span(c.From, c.To))
		}
		if c.mostBytes() >= leastRequest {
			request = int64(resp.CommandLen(c.Args))
		}
		if request >= leastRequest || reply >= leastReply {
			f(&c.Call, request, reply)
		}
	}
}

// smallerThan reports whether the requests of a complete round are below a limit in sum, and the replies too.
func (r *Round) smallerThan(requests, replies int64) bool {
	for i := range r.used() {
		replies -= int64(r.batches[i].Reply.Len())
	}
	for i := range r.calls {
		requests -= r.calls[i].mostBytes()
	}
	return requests > 0 && replies > int64(r.mine.Len())
}

// mostBytes returns an upper bound for the length of the request.
func (c *call) mostBytes() int64 {
	most := argumentFraming * (1 + len(c.Args))
	for _, arg := range c.Args {
		most += len(arg)
	}
	return int64(most)
}

func (c *call) addReplied(n int) { c.replied = uint32(min(int64(c.replied)+int64(n), math.MaxUint32)) }
