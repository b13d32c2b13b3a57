package session

import (
	"slices"

	"duva/cache"
)

// Each Exec round waits for a log entry to commit, so a pipeline of 100 transactions would take 100 quorum round trips.
// Instead, the transactions share one Spread round, whose batches all target the same local shard. There is one batch
// per transaction, and one for each run of commands between transactions. The exported API calls such a round a convoy.
//
//	SET a 1   MULTI INCR b INCR c EXEC   GET a GET b   MULTI DEL a EXEC
//	batch 0   batch 1, atomic            batch 2       batch 3, atomic
//
// The driver sends only the first batch that has not run. The shard runs it along with as many of the following batches
// as it can, in order. If the routes change in the meantime, the session readmits the rest (see readmit.go). For shards
// on other nodes, see forward_txns.go.

// maxTxnBatches is the number of batches at which a round accepts no more transactions. The next one starts a new
// round.
const maxTxnBatches = 256

// pipelinedTxns is the state of a round that has pipelined transactions, or may get some.
type pipelinedTxns struct {
	on        bool
	parts     bool // the round instead has parts of divided transactions, for different shards
	barred    bool // the round has a session command that cannot be readmitted, so no transaction may join
	concluded int  // number of calls that ConcludeConvoy has processed
}

// present reports whether any batch is a transaction.
func (t *pipelinedTxns) present() bool { return t.on || t.parts }

// execHeader is the command for the first call of a pipelined transaction. It writes the array header of the reply to
// EXEC.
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

// pipelinedTxnShard returns the open transaction's shard if the transaction can join the round as a batch, and
// otherwise the constant nobody. away reports whether another node must run it.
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
	// If memory is full, wait for the earlier commands, which may free some.
	if text != "" && !away || waits || t.slot == noSlot || s.shared.full() {
		return nobody, false
	}
	// Local and forwarded batches must not mix. They would for a READONLY client, which reads locally but writes on the
	// leader.
	if r.kind == Spread && away != (len(r.legs.all) > 0) {
		return nobody, false
	}
	// The slot is negative (manySlots) only in a replicated cluster, which has a single shard.
	shard = r.routes.Layout.Shard(max(t.slot, 0))
	if r.spreadsWith(shard) || len(r.targets) >= maxTxnBatches || !r.hasRoom(len(t.queue)+2) {
		return nobody, false
	}
	return shard, away
}

// needsExecRound reports whether a queued command prevents pipelining. Only permitted, unaudited commands on keys can
// be pipelined.
func (s *Session) needsExecRound(q queued) bool {
	return q.cmd.Scope != cache.ScopeKeys || !q.cmd.HasKeys() || s.audits(q.cmd) || !s.allows(q.cmd, q.args)
}

// addPipelinedTxn adds the open transaction to the round as a batch for shard. args are the arguments of EXEC.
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

// addTxnBatch adds a batch that runs queue as a transaction. args are the arguments of EXEC.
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

// batchAt returns the calls from index i to the end of their transaction.
func (r *Round) batchAt(i int) []call {
	end := i
	for end < len(r.calls) && r.calls[end].by == r.calls[i].by {
		end++
	}
	return r.calls[i:end]
}

// ConcludeConvoy replaces the replies of each transaction that the shard rejected with a single error. If Convoy is
// true, call it before every Count.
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
			header.Cmd = nil // the statistics count EXEC at the last call, not at the header
			continue
		}
		header.Cmd, header.From = last.Cmd, reply.Mark()
		header.refused = refuseExec(reply, &last.Call)
		header.To = reply.Mark()
		r.dropReplies(calls[1:])
	}
}

// failTxn replaces the replies to a transaction's calls with a single error. exec is the EXEC command.
func (r *Round) failTxn(calls []call, exec *cache.Command, text string) {
	header := &calls[0]
	reply := &r.batches[header.by].Reply
	header.Cmd, header.refused, header.From = exec, true, reply.Mark()
	reply.Error(text)
	header.To = reply.Mark()
	r.dropReplies(calls[1:])
}

// dropReplies clears the calls that follow the header of a transaction that did not run.
func (r *Round) dropReplies(calls []call) {
	r.silence = true
	for i := range calls {
		calls[i] = call{by: calls[i].by, silent: true}
	}
}

// continuesExec reports whether call i belongs to a pipelined transaction and is not its header, so that its reply
// continues the reply to EXEC.
func (r *Round) continuesExec(i int) bool {
	by := r.calls[i].by
	return r.txns.present() && by != own && r.batches[by].Whole && i > 0 && r.calls[i-1].by == by
}
