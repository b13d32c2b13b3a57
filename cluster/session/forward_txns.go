package session

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"time"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/internal/level"
)

// Pipelined transactions for a shard of another node have the same batches as those for this node: see
// pipelined_txns.go. All batches of the round form one leg, in which the header of a transaction travels as MULTI:
//
//	calls     header   INCR a    INCR b    EXEC
//	request   MULTI    INCR a    INCR b    EXEC
//	replies   +OK      +QUEUED   +QUEUED   *2 :1 :1
//
// The leader lets them share a log entry. If it breaks the chain, the session readmits the rest of the round.
//
// Such a round has no scripts. The leader may have to readmit its commands, too, and a script would then have lost the
// conditions that ForwardArgs has added.

var multiArgs = argsOf("MULTI")

// chainsTxn reports whether the round may forward a transaction in its leg.
func (s *Session) chainsTxn(r *Round) bool {
	if !s.sharded(r.routes) || r.routes.Level < level.ChainedTxns || s.tracking != 0 {
		return false
	}
	return r.txns.on || !slices.ContainsFunc(r.calls, func(c call) bool { return c.by != own && runsScript(c.Cmd) })
}

// runsScript reports whether the row of a call is that of a script.
func runsScript(row *cache.Command) bool {
	p, _ := script.Of(row)
	return p != nil
}

// forwardsTxns reports whether the round has pipelined transactions for another node.
func (r *Round) forwardsTxns() bool { return r.txns.on && len(r.legs.all) > 0 }

// answerTxn takes the reply to call i, which belongs to a transaction. It is nil if Spill has passed it to the client.
func (l *Leg) answerTxn(i int, reply []byte, spent time.Duration) {
	r, fault := l.round, ""
	if reply != nil {
		fault = errorIn(reply)
	}
	if strings.HasPrefix(fault, errChainBroken) { // an XREAD appends its ids
		r.leaveLeg(r.calls[i].by)
		return
	}
	if r.precedesExec(i) {
		l.refusal = cmp.Or(l.refusal, fault)
		return
	}
	b, first := &r.batches[r.calls[i].by], i
	for r.continuesExec(first) {
		first--
	}
	calls := r.calls[first : i+1]
	if fault == "" {
		takeExecReply(b, calls, reply)
	} else {
		if l.refusal != "" { // the client has got QUEUED, so only EXEC can give the reason
			fault = discarded(l.refusal)
		}
		r.failTxn(calls, r.calls[i].Cmd, fault)
	}
	b.First, b.Spent, l.refusal = nil, spent, ""
}

// precedesExec reports whether call i is the header or a queued command of a transaction.
func (r *Round) precedesExec(i int) bool { return i+1 < len(r.calls) && r.continuesExec(i+1) }

// takeExecReply divides the reply to a transaction among its calls, so that the statistics see the failed ones.
func takeExecReply(b *cache.Batch, calls []call, reply []byte) {
	b.Reply.Vital = txnWrites(b)
	line := bytes.IndexByte(reply, '\n') + 1
	next, rest := reply[:line], reply[line:]
	for i := range calls {
		c := &calls[i]
		c.From = b.Reply.Mark()
		b.Reply.Raw(next)
		c.To, next = b.Reply.End(c.From), nil
		if len(rest) > 0 {
			next, rest = cutReply(rest)
		}
	}
	calls[0].Cmd = nil // the last call counts as EXEC
	b.Reply.Vital, b.Ran = false, len(calls)
}

// txnWrites reports whether the batch of a transaction that has no reply yet has a write.
func txnWrites(b *cache.Batch) bool {
	for c := b.First; c != nil; c = c.Next {
		if c.Cmd.Flags&cache.Write != 0 {
			return true
		}
	}
	return false
}
