package session

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cache"
	"duva/cluster/internal/level"
	"duva/resp"
)

// A forwarded pipeline stays a pipeline. Commands for the shards of other nodes join a Spread round like local ones,
// with one batch for each shard. All commands for one leader form a leg, which travels on one connection in the
// client's order. A round has several shards only if pipeline-order allows it (see order.go), or as a wave.
//
// The replies of a leg are read in pieces, and only when the client has taken the earlier ones. So a client that does
// not read costs this node one piece for each leg, and the leader treats the connection as a slow client of its own.
//
// A batch leaves its leg when the leader refuses one of its commands: see chain. The rest of it then goes through
// Session.Reroute, like a batch that a local shard has returned.

// keptLegBytes limits the buffer that a leg keeps for later rounds. A longer one is left to the garbage collector.
const keptLegBytes = 16 << 10

// Leg is the part of a Spread round that one other node runs. Different legs of a round may be used concurrently.
type Leg struct {
	round   *Round
	address string // of the leader
	shard   int    // of the first command
	calls   []int  // positions in Round.calls
	next    int    // position in calls of the first command without a reply

	buffer   []byte       // first the commands, then the bytes of replies that no batch has taken yet
	spilling bool         // the client has got the beginning of the next reply
	scanner  resp.Scanner // finds the end of that reply
	refusal  string       // the first error for a queued command of the next transaction
}

// legs tracks which batches of a round run on other nodes.
type legs struct {
	all       []*Leg // the unused capacity has the legs of earlier rounds
	byBatch   []*Leg // nil or missing: the batch is local, or has left its leg
	regrouped []int  // batches for the children of a shard that may still get a leg: see NewLeg
	admitting bool   // the command that is being admitted is for another node
}

// Legs returns the parts of a Spread round that other nodes run.
func (r *Round) Legs() []*Leg { return r.legs.all }

// LegOf returns the leg that has the next reply of batch n, or nil.
func (r *Round) LegOf(n int) *Leg {
	if n >= len(r.legs.byBatch) {
		return nil
	}
	return r.legs.byBatch[n]
}

// joinsLeg reports whether a command for another node can travel with others. If not, it gets a Forward round.
func (s *Session) joinsLeg(to *Routes, cmd *cache.Command, args [][]byte) bool {
	plain := cmd.Scope == cache.ScopeScript || cmd.Scope == cache.ScopeKeys && cmd.HasKeys() && !cmd.Blocks(args)
	plain = plain || s.Glancing() || isTxnPart(cmd)
	return plain && to.Level >= level.Pipelines && (s.division == nil || s.division.wave() != nil) && s.tracking == 0
}

// admitToLeg adds a command for another node to the round. It returns false if the command needs the next round.
func (s *Session) admitToLeg(r *Round, cmd *cache.Command, args [][]byte, seed uint64) (admitted bool) {
	r.legs.admitting = true
	if cmd.Scope == cache.ScopeScript {
		admitted = !r.txns.on && s.admitScript(r, cmd, args, seed) // see forward_txns.go
	} else {
		admitted = s.admitData(r, cmd, args, seed)
	}
	r.legs.admitting = false
	if !admitted {
		return false
	}
	s.last = cmd
	r.forwardFrom(len(r.calls) - 1)
	return true
}

// forwardFrom adds the calls from a position on to the legs of their batches.
func (r *Round) forwardFrom(first int) {
	for i := first; i < len(r.calls); i++ {
		if n := r.calls[i].by; n != own {
			leg := r.legFor(n)
			leg.calls = append(leg.calls, i)
		}
	}
}

// leaveLeg removes batch n from its leg. The batches of pipelined transactions have one shard, so all of them leave.
func (r *Round) leaveLeg(n int) {
	r.legs.byBatch[n] = nil
	if r.txns.on {
		clear(r.legs.byBatch)
	}
}

// mixes reports whether the command that is being admitted would make the batch of a shard partly local.
func (r *Round) mixes(shard int) bool {
	if r.kind != Spread || shard == several || !r.needs(shard) {
		return false
	}
	return r.legs.admitting != (r.LegOf(int(r.numbers[shard])-1) != nil)
}

// legFor returns the leg to the leader of batch n, which it adds if need be.
func (r *Round) legFor(n int) *Leg {
	if leg := r.LegOf(n); leg != nil {
		return leg
	}
	l, shard := &r.legs, r.targets[n]
	address := r.routes.Shards[shard].Address
	i := slices.IndexFunc(l.all, func(leg *Leg) bool { return leg.address == address })
	if i < 0 {
		return l.assign(n, r.addLeg(shard))
	}
	return l.assign(n, l.all[i])
}

// addLeg adds an empty leg to the leader of a shard.
func (r *Round) addLeg(shard int) *Leg {
	l, i := &r.legs, len(r.legs.all)
	l.all = slices.Grow(l.all, 1)[:i+1]
	if l.all[i] == nil {
		l.all[i] = new(Leg)
	}
	l.all[i].round, l.all[i].address, l.all[i].shard = r, r.routes.Shards[shard].Address, shard
	return l.all[i]
}

// longLegs is the number of legs from which the batches of a long round get no new ones: each keeps a connection.
const longLegs = 8

// NewLeg adds a leg for batch n, which Reroute wants to be forwarded after a split, or in a long round. So a pipeline
// stays one. It returns nil if the commands must travel one by one. A batch gets one such leg for each split.
func (s *Session) NewLeg(r *Round, n int) *Leg {
	if !slices.Contains(r.legs.regrouped, n) && (len(r.calls) <= maxCalls || len(r.legs.all) >= longLegs) {
		return nil
	}
	r.legs.regrouped = slices.DeleteFunc(r.legs.regrouped, func(other int) bool { return other == n })
	var calls []int
	for i := r.Number(r.batches[n].First); i < len(r.calls); i++ {
		c := &r.calls[i]
		if c.by != n {
			continue
		}
		if c.Answered() || !s.joinsLeg(r.routes, c.Cmd, c.Args) {
			return nil
		}
		calls = append(calls, i)
	}
	leg := r.addLeg(r.targets[n])
	leg.calls = calls
	return r.legs.assign(n, leg)
}

// assign makes a leg that of batch n, and returns it.
func (l *legs) assign(n int, leg *Leg) *Leg {
	for len(l.byBatch) <= n {
		l.byBatch = append(l.byBatch, nil)
	}
	l.byBatch[n] = leg
	return leg
}

func (l *legs) reset() {
	for _, leg := range l.all {
		if cap(leg.buffer) > keptLegBytes {
			leg.buffer = nil
		}
		*leg = Leg{calls: leg.calls[:0], buffer: leg.buffer[:0]}
	}
	l.all, l.byBatch, l.regrouped = l.all[:0], l.byBatch[:0], nil
}

// Shard returns a shard whose leader runs the leg.
func (l *Leg) Shard() int { return l.shard }

// Commands returns the request for the other node, the number of its replies, and their version of RESP. The replies
// may overwrite the request.
func (l *Leg) Commands(s *Session) (request []byte, n int, proto int8) {
	request = l.appendChain(l.buffer)
	for _, i := range l.calls {
		c := &l.round.calls[i]
		args := multiArgs
		if c.Cmd != execHeader {
			args = s.ForwardArgs(c.Cmd, c.Args)
		}
		request = s.AppendForwarded(request, c.DB, args)
	}
	return request, len(l.calls), l.round.batches[l.round.calls[l.calls[0]].by].Reply.Proto
}

// Absorb hands the complete replies at the start of received to their batches, and keeps the rest. spent is the time
// for which the leg has waited for them.
func (l *Leg) Absorb(received []byte, spent time.Duration) {
	rest := received
	for l.next < len(l.calls) && !l.spilling {
		var scanner resp.Scanner
		n, done, _ := scanner.Scan(rest) // the connection has checked the syntax
		if !done {
			break
		}
		l.answer(rest[:n], spent)
		rest = rest[n:]
	}
	l.buffer = append(received[:0], rest...)
}

// answer takes the reply to the next command.
func (l *Leg) answer(reply []byte, spent time.Duration) {
	r := l.round
	c := &r.calls[l.calls[l.next]]
	l.next++
	if r.LegOf(c.by) != l {
		return
	}
	b := &r.batches[c.by]
	if b.Whole {
		l.answerTxn(l.calls[l.next-1], reply, spent)
		return
	}
	if string(reply) == "-"+errChainBroken+"\r\n" {
		r.leaveLeg(c.by)
		return
	}
	c.From = b.Reply.Mark()
	b.Reply.Raw(reply)
	c.To = b.Reply.End(c.From)
	b.First, b.Spent = c.Next, spent
	b.Ran++
}

// Spill continues a leg after Resume has named one of its batches. A long reply goes straight to out, as far as it has
// arrived. If starved is true, append more bytes of the connection to unused, and pass the result to Absorb.
func (l *Leg) Spill(out *resp.Reply) (unused []byte, starved bool) {
	r := l.round
	for n, leg := range r.legs.byBatch {
		if leg == l { // all its replies so far precede the one that is missing, so they have been emitted
			r.recycle(n)
		}
	}
	if !l.spilling && (len(l.buffer) < r.sizes.Batch || l.buffer[0] == '-' || r.precedesExec(l.calls[l.next])) {
		return l.buffer, true
	}
	n, done, _ := l.scanner.Scan(l.buffer)
	due := l.calls[l.next] == r.emitted || r.continuesExec(l.calls[l.next]) // the reply to EXEC begins at its header
	if due && !r.calls[r.emitted].silent {
		out.Raw(l.buffer[:n])
	}
	l.buffer, l.spilling = slices.Delete(l.buffer, 0, n), !done
	if done {
		l.scanner = resp.Scanner{}
		l.answer(nil, 0)
		l.Absorb(l.buffer, 0)
	}
	return l.buffer, !done
}

// Fail ends a starved leg whose connection has failed. sent is false if the other node has surely run nothing. If the
// remaining commands can be repeated, their batches leave the leg. Otherwise the round emits nothing more, and the
// result is true: disconnect the client, because a later reply would take the place of a missing one.
func (l *Leg) Fail(sent bool) (lost bool) {
	r := l.round
	lost = l.spilling || sent && slices.ContainsFunc(l.calls[l.next:], func(i int) bool {
		c := &r.calls[i]
		if b := &r.batches[c.by]; b.Whole {
			return !r.precedesExec(i) && txnWrites(b)
		}
		return c.Cmd.Flags&cache.ReadOnly == 0 && r.LegOf(c.by) == l
	})
	for n, leg := range r.legs.byBatch {
		if leg == l {
			r.legs.byBatch[n] = nil
		}
	}
	if lost {
		r.emitted, r.silence = len(r.calls), true
	}
	return lost
}

const (
	// chainWord begins a leg on the connection to its leader: CHAIN number-of-commands [shard ...]. It has no reply.
	chainWord = "chain"

	// errChainBroken replaces MOVED in a chain.
	errChainBroken = "MOVED the pipeline must continue at the next leader"
)

// chain is a Leg as the node that runs it sees it. Once this node has refused a command because it does not lead the
// shard, it refuses the later commands for that shard, too. Otherwise it could win the lead in between, and they would
// overtake the refused command, which the sender repeats.
//
// The sender repeats all later commands of the shard as it knows it. So if it does not know of a split, none of them
// may run: one child could refuse a command while the other runs the next.
type chain struct {
	left   int   // commands that have not been parsed; -1: the last command did not belong to the chain
	broken []int // shards with a refused command
	born   []int // the shards of the leg that splits have created

	past    []byte // the argument of the last pastWord, which also precedes single commands
	newPast bool   // see TakeNewPast
}

func (l *Leg) appendChain(to []byte) []byte {
	r, words := l.round, 2
	born := func(n int) bool { return r.LegOf(n) == l && r.targets[n] >= r.routes.Layout.Shards }
	for n := range r.targets {
		if born(n) {
			words++
		}
	}
	to = appendNumber(resp.AppendBulkString(resp.AppendArray(to, words), chainWord), len(l.calls))
	for n, shard := range r.targets {
		if born(n) {
			to = appendNumber(to, shard)
		}
	}
	return to
}

func appendNumber(to []byte, n int) []byte {
	var digits [20]byte
	return resp.AppendBulk(to, strconv.AppendInt(digits[:0], int64(n), 10))
}

// beginsChain takes each command of another node, and reports whether it is chainWord.
func (s *Session) beginsChain(args [][]byte) bool {
	if len(args) < 2 || string(args[0]) != chainWord {
		if s.chain != nil {
			s.chain.left = max(s.chain.left-1, -1)
		}
		return false
	}
	if s.chain == nil {
		s.chain = new(chain)
	}
	n, _ := cache.ParseInt(args[1])
	s.chain.left, s.chain.broken = int(n), s.chain.broken[:0]
	s.chain.born = s.chain.born[:0]
	for _, arg := range args[2:] {
		shard, _ := cache.ParseInt(arg)
		s.chain.born = append(s.chain.born, int(shard))
	}
	return true
}

// redirectInOrder is redirect for a command that may belong to a chain.
func (s *Session) redirectInOrder(to *Routes, cmd *cache.Command, args [][]byte) (text string, waits bool) {
	text, waits = s.redirect(to, cmd, args)
	if !s.chained() || text == "" && len(s.chain.broken) == 0 && !to.HasSplit() {
		return text, waits
	}
	if cmd == s.shared.exec && s.multi != nil && len(s.multi.queue) > 0 {
		cmd, args = s.multi.queue[0].cmd, s.multi.queue[0].args
	}
	if cmd.Scope == cache.ScopeSession { // it has no shard, and a refused MULTI would let its commands run singly
		return text, waits
	}
	l, shard := to.Layout, ShardOf(to.Layout, cmd, args)
	switch {
	case slices.ContainsFunc(s.chain.broken, func(broken int) bool { return covers(l, broken, l.FirstSlot(shard)) }):
		return errChainBroken, false
	case shard >= l.Shards && !slices.Contains(s.chain.born, shard):
		text, waits = errSplit, false
	}
	return s.breakChainOf(shard, text), waits
}

// breakChainOf takes the error of a command for a shard, and replaces it if the sender of a chain will repeat the
// command.
func (s *Session) breakChainOf(shard int, text string) string {
	if !s.chained() || text == "" || !strings.HasPrefix(s.worded(text), "MOVED ") {
		return text
	}
	s.chain.broken = append(s.chain.broken, shard)
	return errChainBroken
}

func (s *Session) chained() bool { return s.chain != nil && s.chain.left >= 0 }
