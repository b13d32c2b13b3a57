package session

import (
	"slices"

	"duva/cache"
)

// Each Exec round waits for a log entry, so a pipeline of 100 transactions would take 100 round trips to the majority.
// Instead they share one Spread round, whose batches are all for one shard on this node: one for each transaction, and
// one for the commands between two of them. The exported names call such a round a convoy.
//
//	SET a 1   MULTI INCR b INCR c EXEC   GET a GET b   MULTI DEL a EXEC
//	batch 0   batch 1, whole             batch 2       batch 3, whole
//
// The driver sends only the first batch that has not run. The shard runs as many of the later ones with it as it can,
// in their order. If the routes change meanwhile, the session readmits the rest: see readmit.go.
// For a shard of another node see forward_txns.go.

// maxTxnBatches limits the batches of a round. The next transaction begins another round.
const maxTxnBatches = 256

// pipelinedTxns is the state of a round that has pipelined transactions, or may get some.
type pipelinedTxns struct {
	on        bool
	parts     bool // it has parts of divided transactions instead, which are for different shards
	barred    bool // a command has changed the session, so that earlier ones could not be admitted anew
	concluded int  // calls that ConcludeConvoy has looked at
}

// present reports whether some batches are transactions.
func (t *pipelinedTxns) present() bool { return t.on || t.parts }

// execHeader is the row of the first call of a pipelined transaction. Its reply is the first line of that to EXEC.
var execHeader = &cache.Command{Name: "exec", Categories: cache.CategoryTransaction, Run: runExecHeader}

func runExecHeader(_ *cache.Space, c *cache.Call) {
	queued := 0
	for next := c.Next; next.Next != nil; next = next.Next { // the last call is EXEC
		queued++
	}
	c.Reply.Array(queued)
}

// Convoy reports whether a Spread round has pipelined transactions for this node.
func (r *Round) Convoy() bool { return r.txns.on && !r.forwardsTxns() }

// pipelinedTxnShard returns the shard of the open transaction if the round can take it as a batch, or else nobody.
// away reports whether another node has to run it.
func (s *Session) pipelinedTxnShard(r *Round) (shard int, away bool) {
	t := s.multi
	pipelined := r.kind == Spread || r.kind <= Replied && s.parser.Buffered() > 0
	if r.routes == nil || !s.shared.SharesTrips || !pipelined || r.txns.barred || s.relay && !s.chained() {
		return nobody, false
	}
	plain := s.watches == nil && s.readmitted == nil && s.audit == nil
	if !plain || len(t.queue) == 0 || slices.ContainsFunc(t.queue, s.needsExecRound) {
		return nobody, false
	}
	text, waits := s.redirectExec(r.routes, t.slot, t.any&cache.Write != 0, false)
	away = s.forwards(text) && s.chainsTxn(r)
	if text != "" && !away || waits || t.slot == noSlot || s.shared.full() { // earlier commands may free memory
		return nobody, false
	}
	if r.kind == Spread && away != (len(r.legs.all) > 0) { // a READONLY client reads here, and writes at the leader
		return nobody, false
	}
	shard = r.routes.Layout.Shard(max(t.slot, 0)) // only a replicated cluster allows manySlots
	if r.spreadsWith(shard) || len(r.targets) >= maxTxnBatches || !r.hasRoom(len(t.queue)+2) {
		return nobody, false
	}
	return shard, away
}

// needsExecRound reports whether a queued command is anything but a permitted command on keys.
func (s *Session) needsExecRound(q queued) bool {
	return q.cmd.Scope != cache.ScopeKeys || !q.cmd.HasKeys() || s.audits(q.cmd) || !s.allows(q.cmd, q.args)
}

// addPipelinedTxn adds the open transaction to the round as a batch for a shard. args are those of EXEC.
func (s *Session) addPipelinedTxn(r *Round, shard int, away bool, args [][]byte, seed uint64) {
	r.txns.on = true
	first := len(r.calls)
	s.addTxnBatch(r, shard, s.multi.queue, args, seed)
	if away {
		r.forwardFrom(first)
	}
	s.noteTxn()
	s.endMulti()
}

// addTxnBatch adds a batch that runs some commands as a transaction. args are those of EXEC.
func (s *Session) addTxnBatch(r *Round, shard int, queue []queued, args [][]byte, seed uint64) {
	r.kind = Spread
	first := s.add(r)
	by, silent := r.addTarget(shard), first.silent
	place := func(c *call, cmd *cache.Command, args [][]byte) {
		c.Cmd, c.Args, c.DB, c.by, c.silent = cmd, args, s.db, by, silent
		c.Now, c.Seed = s.micros/1000, seed+uint64(len(r.calls))
		r.batch(c, s.proto)
	}
	place(first, execHeader, args)
	for _, q := range queue {
		c := r.addCall()
		place(c, q.cmd, q.args)
		s.locateQueued(r, c, q.cmd, q.args)
	}
	place(r.addCall(), s.shared.exec, args)
	r.batches[by].Whole, r.batches[by].Full = true, 0
}

// batchAt returns the calls from position i up to the end of their transaction.
func (r *Round) batchAt(i int) []call {
	end := i
	for end < len(r.calls) && r.calls[end].by == r.calls[i].by {
		end++
	}
	return r.calls[i:end]
}

// ConcludeConvoy replaces the replies of each transaction that its shard has refused by one error. Call it before each
// Count of a round with pipelined transactions.
func (r *Round) ConcludeConvoy() {
	for ; r.txns.concluded < len(r.calls); r.txns.concluded++ {
		header := &r.calls[r.txns.concluded]
		reply, ran := r.ran(header)
		if !ran {
			return
		}
		if header.Cmd != execHeader {
			continue
		}
		calls := r.batchAt(r.txns.concluded)
		last := &calls[len(calls)-1]
		if last.Verdict <= cache.Accepted {
			header.Cmd = nil // the last call counts as EXEC
			continue
		}
		header.Cmd, header.From = last.Cmd, reply.Mark()
		header.refused = refuseExec(reply, &last.Call)
		header.To = reply.Mark()
		r.dropReplies(calls[1:])
	}
}

// failTxn replaces the replies to the calls of a transaction by one error. exec is the row of EXEC.
func (r *Round) failTxn(calls []call, exec *cache.Command, text string) {
	header := &calls[0]
	reply := &r.batches[header.by].Reply
	header.Cmd, header.refused, header.From = exec, true, reply.Mark()
	reply.Error(text)
	header.To = reply.Mark()
	r.dropReplies(calls[1:])
}

// dropReplies empties the calls behind the header of a transaction that has not run.
func (r *Round) dropReplies(calls []call) {
	r.silence = true
	for i := range calls {
		calls[i] = call{by: calls[i].by, silent: true}
	}
}

// continuesExec reports whether the reply to call i is the rest of that to a pipelined transaction.
func (r *Round) continuesExec(i int) bool {
	by := r.calls[i].by
	return r.txns.present() && by != own && r.batches[by].Whole && i > 0 && r.calls[i-1].by == by
}
