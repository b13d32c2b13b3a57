package session

import (
	"slices"

	"duva/cache"
)

// Each part of a divided transaction is encoded as a single command with a single reply, so that it can be routed like
// any other part:
//
//	shardexec 2  3 SET a 1  3 EXPIRE a 60      the shard, then each command preceded by its word count
//
// The shard's leader turns the part into a batch, as it does for a pipelined transaction. Batches for different shards
// share a Spread round (see order.go) and run concurrently.

// The commands that carry parts. A read-only part can be retried after a connection failure.
var (
	writingTxnPart = &cache.Command{Name: "shardexec", Arity: -5, Flags: cache.Write}
	readingTxnPart = &cache.Command{Name: "shardexec_ro", Arity: -5, Flags: cache.ReadOnly}
)

// partRows lists the internal commands that take a shard number as their first argument.
var partRows = slices.Concat(cache.Parts, []*cache.Command{writingTxnPart, readingTxnPart})

var execArgs = argsOf("EXEC")

const errBadTxnPart = "ERR a part of a transaction has a command that this shard cannot run"

func isTxnPart(cmd *cache.Command) bool { return cmd == writingTxnPart || cmd == readingTxnPart }

// admitTxnPart adds a part for a shard that this node leads. It returns false if the part must wait for the next round.
func (s *Session) admitTxnPart(r *Round, cmd *cache.Command, args [][]byte, seed uint64) bool {
	shard := ShardOf(r.routes.Layout, cmd, args)
	onlyParts := r.kind <= Replied || r.txns.parts || s.division != nil
	if !onlyParts || r.needs(shard) {
		return false
	}
	queue := s.shared.parseTxnPart(shard, args[2:])
	needsMemory := slices.ContainsFunc(queue, func(q queued) bool { return q.cmd.Flags&cache.DenyOOM != 0 })
	switch {
	case queue == nil:
		s.refuse(r, s.shared.exec, errBadTxnPart)
	case needsMemory && s.shared.full():
		s.refuse(r, s.shared.exec, cache.ErrMemory)
	default:
		r.txns.parts = true
		s.addTxnBatch(r, shard, queue, execArgs, seed)
	}
	return true
}

// parseTxnPart decodes the commands in a part, or returns nil if they are not valid for the shard. It does not check
// the feature level, because the sender may have learned of a new level before this node.
func (sh *Shared) parseTxnPart(shard int, words [][]byte) (queue []queued) {
	for len(words) > 0 {
		n, _ := cache.ParseInt(words[0])
		if n < 1 || n >= int64(len(words)) {
			return nil
		}
		args := words[1 : 1+n : 1+n]
		cmd := sh.Table.Find(args)
		if cmd == nil || !cmd.AllowsArity(len(args)) || !sh.separableOn(cmd, args, cachedKey) {
			return nil
		}
		keys, _ := cmd.CountKeys(args)
		for i := range keys {
			if !covers(sh.Layout, shard, sh.Layout.Slot(args[cmd.KeyAt(args, i)])) {
				return nil
			}
		}
		queue, words = append(queue, queued{cmd: cmd, args: args}), words[1+n:]
	}
	return queue
}

// hasTxnPart reports whether batch n is a transaction part that has yet to run, locally or on another node.
func (r *Round) hasTxnPart(n int) bool {
	b := &r.batches[n]
	return b.First != nil && (r.txns.parts && b.Whole || isTxnPart(b.First.Cmd))
}

// rerouteTxnPart implements Reroute for a transaction part. The part's batch has different forms for local and remote
// execution. So if leadership has moved to or from this node, the division plans the part again, as it does after a
// split.
func (s *Session) rerouteTxnPart(r *Round, n int, giveUp bool) (waits, forward bool) {
	b, shard := &r.batches[n], r.targets[n]
	// The origin (the backing database) has already accepted or rejected the new values, so the part must not run
	// again. Only its reply is left to write, which any shard can do.
	if b.First.Answered() {
		if r.routes != nil {
			r.retarget(n, r.routes.Heirs(shard)[0])
		}
		return false, false
	}
	text := errNoMember
	if r.routes != nil { // nil if the node has left the cluster
		text, waits = s.redirectInOrder(r.routes, writingTxnPart, [][]byte{[]byte(writingTxnPart.Name), number(shard)})
	}
	forward = s.forwards(text)
	local := b.Whole
	switch {
	case text != "" && !forward:
	case giveUp:
		text = s.breakChainOf(shard, errNoLeader)
	case waits || forward != local:
		return waits, forward
	default:
		text = errSplit
	}
	calls := r.batchAt(r.Number(b.First))
	b.Abandon()
	r.failTxn(calls, s.shared.exec, s.worded(text))
	return false, false
}
