package session

import (
	"slices"

	"duva/cache"
)

// A part of a divided transaction is one command with one reply, so that it travels like the parts of other commands:
//
//	shardexec 2  3 SET a 1  3 EXPIRE a 60      the shard, then each command behind the number of its words
//
// The leader of the shard turns it into a batch like that of a pipelined transaction. The batches of different shards
// share a Spread round, and run side by side.

// The rows of the parts. One that only reads can be repeated after a connection has failed.
var (
	writingTxnPart = &cache.Command{Name: "shardexec", Arity: -5, Flags: cache.Write}
	readingTxnPart = &cache.Command{Name: "shardexec_ro", Arity: -5, Flags: cache.ReadOnly}
)

// partRows has the rows of all commands that name their shard.
var partRows = slices.Concat(cache.Parts, []*cache.Command{writingTxnPart, readingTxnPart})

var execArgs = argsOf("EXEC")

const errBadTxnPart = "ERR a part of a transaction has a command that this shard cannot run"

func isTxnPart(cmd *cache.Command) bool { return cmd == writingTxnPart || cmd == readingTxnPart }

// admitTxnPart adds a part for a shard that this node leads. It returns false if the part needs the next round.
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

// parseTxnPart returns the commands in the words of a part, or nil if they are not valid for the shard. It ignores
// the level, of which the sender may have learnt first.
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

// hasTxnPart reports whether batch n is a part that has yet to run, here or at another node.
func (r *Round) hasTxnPart(n int) bool {
	b := &r.batches[n]
	return b.First != nil && (r.txns.parts && b.Whole || isTxnPart(b.First.Cmd))
}

// rerouteTxnPart is Reroute for a part. Its batch has one form for this node, and another for other nodes. So the
// division plans it again if the lead has come to this node or has left it, as after a split.
func (s *Session) rerouteTxnPart(r *Round, n int, giveUp bool) (waits, forward bool) {
	b, shard := &r.batches[n], r.targets[n]
	if b.First.Answered() { // its origin has the new values, so it must not run again, and any shard can complete it
		if r.routes != nil {
			r.retarget(n, r.routes.Heirs(shard)[0])
		}
		return false, false
	}
	text := errNoMember
	if r.routes != nil { // else the node has left the cluster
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
