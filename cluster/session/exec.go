package session

import (
	"iter"
	"slices"
	"strconv"

	"duva/cache"
	"duva/cache/script"
	"duva/resp"
)

// An Exec round has these calls, the last ones of the round:
//
//	header   its reply is the first line of the array, or the reply to EXEC if the transaction did not run
//	queued   the commands since MULTI
//	EXEC     without a reply
//
// One batch has all commands for keys, their messages, and EXEC: it runs while all its owners are held, as a whole or
// not at all. Then the commands for the session and the node run one after another: see StepExec. So a transaction has
// the same form with and without a log, where the batch is an entry.

// exec is the state of an Exec round.
type exec struct {
	on      bool
	watched bool   // the client watches keys
	at      string // as watches.at
	away    bool   // another node runs the transaction
	header  int    // number of the call
	next    int    // the next call that StepExec looks at

	messages   bool // PUBLISH and SPUBLISH join the batch
	countsHere bool // they reply with the subscribers of this node, even if another one runs the transaction
	subscribes bool // see Round.Subscribes

	writes bool
	slot   int    // of all keys, in a cluster; or noSlot
	shard  int    // of this slot; or nobody
	fault  string // the reply to EXEC if this node must not run the transaction

	wide    bool    // a command in a cluster needs more shards than this one
	flushes []flush // the first of them has to empty the other shards

	dropsIndexes bool // see Round.TakeIndexFlush
	searches     bool
	invalidated  bool // see Session.TakeUntracked
}

// flush is a FLUSHALL or FLUSHDB in a transaction. In a cluster it becomes the command that empties the transaction's shard.
type flush struct {
	call   int // its number
	queued     // with the result of flushedDatabase
}

// runExec ends the batch of a transaction. It exists for its Verdict, which is that of the transaction.
func runExec(*cache.Space, *cache.Call) {}

// admitExec fills the round with the transaction, or returns false if it has to wait for the next round.
func (s *Session) admitExec(r *Round, cmd *cache.Command, args [][]byte, seed uint64) bool {
	shard, away := s.pipelinedTxnShard(r)
	if r.kind > Replied && shard == nobody {
		return false
	}
	s.last = cmd
	t := s.multi
	if t.aborted {
		s.addError(r, cmd, args, errAborted)
		s.endMulti()
		return true
	}
	if t.any&cache.DenyOOM != 0 && s.shared.full() {
		s.refuse(r, cmd, cache.ErrMemory)
		return true
	}
	if s.dividesTxn(r.routes) {
		return s.divideTxn(r, args)
	}
	if shard != nobody {
		s.addPipelinedTxn(r, shard, away, args, seed)
		return true
	}
	silent := s.addOwn(r).silent // the header
	s.noteTxn()
	s.beginExec(r, t)
	r.exec.messages = s.batchesMessages(r, t)
	db := s.db
	for i := range t.queue {
		q, c := &t.queue[i], r.addCall()
		if s.trusted() {
			db = q.db
		}
		c.Args, c.DB, c.silent = q.args, db, silent
		c.Now, c.Seed = s.micros/1000, seed+uint64(i)
		if s.audits(q.cmd) {
			s.auditAccepted(len(r.calls)-1, db, q.cmd, q.args)
		}
		if s.admitQueued(r, c, q); q.cmd == s.shared.selectDB && s.allowsIn(db, q.cmd, q.args) {
			if chosen, fault := s.chosen(q.args); fault == "" {
				db = chosen
			}
		}
	}
	if s.watches != nil && r.exec.shard == nobody {
		for _, o := range s.watches.owners {
			r.need(o)
		}
	}
	c := r.addCall()
	c.Cmd, c.Args, c.silent, c.Now = cmd, args, silent, s.micros/1000
	if len(r.targets) == 0 {
		c.by = own
	} else {
		r.batches[0].Add(&c.Call)
		slices.Sort(r.targets)
	}
	split := s.watchesSplit(r.routes)
	s.endMulti()
	if split {
		r.Touch()
	} else if r.routes != nil && r.exec.shard != nobody {
		s.rerouteExec(r, false)
	}
	return true
}

// beginExec makes r an Exec round, whose last call is the header. In a cluster, it finds the shard of the transaction.
func (s *Session) beginExec(r *Round, t *transaction) {
	r.kind = Exec
	e := &r.exec
	*e = exec{on: true, header: len(r.calls) - 1, next: len(r.calls) - 1, slot: t.slot, shard: nobody}
	if s.watches != nil {
		e.watched, e.at = true, s.watches.at
	}
	relaysMessage := s.relay && e.watched && t.any&cache.PubSub != 0 // it needs a shard here as at the client's node
	if s.whole() || t.slot == noSlot && s.txnReadsOnlyShard(r.routes, t) {
		e.slot = 0
	} else if t.slot == noSlot && r.routes != nil && (t.any&cache.Write != 0 || e.at != "" || relaysMessage) { // FLUSHALL: any shard can be the first to be emptied
		shard := max(0, slices.IndexFunc(r.routes.Shards, func(to Route) bool { return to.Led }))
		if s.watches != nil {
			shard = s.watches.shard
		}
		e.slot = r.routes.Layout.FirstSlot(shard)
	}
	if e.slot != noSlot {
		e.shard = r.routes.Layout.Shard(e.slot)
		r.need(e.shard)
	}
	b := &r.batches[0]
	b.Full, b.Whole, b.Reply.Proto = 0, true, s.proto
}

// admitQueued sets the row with which a queued command runs, and adds its call to the batch if it uses keys.
func (s *Session) admitQueued(r *Round, c *call, q *queued) {
	if q.cmd == s.shared.scriptLoad && s.allows(q.cmd, q.args) { // a later EVALSHA of the transaction may need the script
		_, _ = s.shared.Scripts.Keep(q.args[2])
	}
	row, fault := q.cmd, ""
	switch q.cmd.Scope {
	case cache.ScopeScript:
		row, c.Args, fault = s.prepare(r, q.cmd, q.args, true)
		r.publishes = r.publishes || fault == "" && script.MayPublish(row, c.Args)
	case cache.ScopeNode:
		r.exec.subscribes = r.exec.subscribes || row == s.shared.subscribe || row == s.shared.psubscribe
		if r.exec.messages && s.allowsIn(c.DB, q.cmd, q.args) {
			row = s.messageRow(r, q.cmd)
		}
		if row.Group == searchGroup {
			row, c.Args = s.queuedSearch(q.cmd, q.args)
			r.exec.searches, fault = true, s.refusesSearch(r.routes, q.cmd)
		}
	case cache.ScopePatterns:
		row, fault = s.open(c.DB, q.cmd, q.args, r.routes)
	case cache.ScopeAll:
		if q.cmd.Has(cache.QueriesLabels) {
			if row, c.Args = s.labelRow(c.DB, q.cmd, q.args); s.sharded(r.routes) {
				fault = errLabelsQueued
			}
		}
	}
	if fault != "" {
		row = denied(q.cmd, fault)
	}
	c.Cmd = row
	if row.Run == nil || !s.sharded(r.routes) && row.Group == "cluster" {
		c.by = own
		return
	}
	if text := s.recheck(c.DB, row, q.args, true); text != "" {
		row, c.refused = denied(row, text), true
		c.Cmd = row
	}
	r.exec.writes = r.exec.writes || row.Flags&cache.Write != 0
	r.exec.dropsIndexes = r.exec.dropsIndexes || s.shared.dropsIndexes(row, c.DB) && cache.AllowsFlush(q.args)
	if s.sharded(r.routes) && row.Scope != cache.ScopeKeys && q.cmd.Scope != cache.ScopePatterns {
		r.exec.wide = true
		if row.Flags&cache.Write != 0 && cache.AllowsFlush(q.args) {
			db := flushedDatabase(r.routes, row, c.DB)
			r.exec.flushes = append(r.exec.flushes, flush{len(r.calls) - 1, queued{cmd: row, args: q.args, db: db}})
			c.Cmd, c.Args = &cache.ClearShard, clearShard(r.exec.shard, db)
		}
	}
	s.locateQueued(r, c, row, q.args)
	if r.exec.shard == nobody {
		s.need(r, row, c.Keys)
	}
	r.batches[0].Add(&c.Call)
}

// locateQueued gives the call of a queued command its keys and marks.
func (s *Session) locateQueued(r *Round, c *call, row *cache.Command, args [][]byte) {
	first := len(r.keys)
	s.locate(r.routes, &r.keys, row, args)
	c.Keys, c.Divisible = r.keys[first:len(r.keys):len(r.keys)], true
	if s.tracking != 0 || s.noTouch {
		s.mark(&c.Call)
	}
}

// redirectExec is redirect for a transaction with keys of a slot.
func (s *Session) redirectExec(to *Routes, slot int, writes, watched bool) (text string, waits bool) {
	switch {
	case s.whole():
		return s.routeWhole(to, watched || writes && s.shared.mode != submitting)
	case slot == noSlot:
		return "", false
	case slot == manySlots:
		return errCrossSlot, false
	case s.watchesBeside(slot):
		return errWatchBeside, false
	case !to.Member:
		return errNoMember, false
	}
	return s.route(to, slot, writes)
}

// rerouteExec is Reroute for an Exec round. It answers the whole transaction, or nothing.
func (s *Session) rerouteExec(r *Round, giveUp bool) (waits, forward bool) {
	if r.batches[0].First.Answered() {
		return false, false // its origin has the new values, so no other node must run it again
	}
	text := errNoMember
	if r.routes != nil { // else the node has left the cluster
		text, waits = s.redirectExec(r.routes, r.exec.slot, r.exec.writes, r.exec.watched)
	}
	e, at := &r.exec, ""
	if e.away = s.forwards(text); e.away {
		text, at = "", r.routes.Shards[e.shard].Address
	}
	switch {
	case text != "":
		r.FailExec(s.worded(text))
	case giveUp:
		r.FailExec(s.worded(errNoLeader))
	case waits:
	case e.watched && at != e.at:
		r.Touch()
	case e.away && e.wide:
		r.FailExec(errWideElsewhere)
	}
	return waits, e.away
}

// Transaction describes the transaction of an Exec round: whether it writes, and in a cluster the shard of its keys. shard is
// negative if it has no keys, or if the node stands alone. The targets of the round are owners then.
func (r *Round) Transaction() (writes bool, shard int) { return r.exec.writes, r.exec.shard }

// Away reports whether another node has to run the transaction of an Exec round: see AppendExec.
func (r *Round) Away() bool { return r.exec.away }

// Wide reports whether the transaction of an Exec round in a cluster also uses other shards than the one of its keys.
func (r *Round) Wide() bool { return r.exec.wide }

// Flushes reports whether the transaction of an Exec round has run a FLUSHALL in a cluster. It has emptied one shard. Empty the
// others of Routes.Flushes, and call Flushed.
func (r *Round) Flushes() bool {
	return len(r.exec.flushes) > 0 && r.exec.fault == "" && r.calls[len(r.calls)-1].Verdict <= cache.Accepted
}

// Clearings returns the commands that repeat the flushes of the transaction on another shard.
func (r *Round) Clearings(shard int) (commands [][][]byte) {
	done := map[int]bool{}
	for _, f := range r.exec.flushes {
		if !done[f.db] && !done[AllDatabases] {
			commands, done[f.db] = append(commands, clearShard(shard, f.db)), true
		}
	}
	return commands
}

// Flushed reports that the other shards are empty, or that this is not certain.
func (r *Round) Flushed(certain bool) {
	if !certain {
		r.exec.fault = cache.Uncertain.Fault(nil)
	}
	r.restoreFlushes()
}

// restoreFlushes gives the calls of FLUSHALL their name back, for the statistics.
func (r *Round) restoreFlushes() {
	for _, f := range r.exec.flushes {
		r.calls[f.call].Cmd, r.calls[f.call].Args = f.cmd, f.args
	}
	r.exec.flushes = nil
}

// TakeUntracked returns the commands of a transaction that has run whose keys the node has not remembered, although
// they follow a CLIENT TRACKING or CLIENT CACHING. That has taken effect only after them. It returns them only once.
func (s *Session) TakeUntracked(r *Round) iter.Seq[*cache.Call] {
	return func(yield func(*cache.Call) bool) {
		if r.exec.invalidated {
			return
		}
		r.exec.invalidated = true
		calls, asked := r.execCalls(), false
		for i := range calls {
			c := &calls[i]
			if c.by == own {
				asked = asked || c.Cmd == s.shared.tracking || c.Cmd == s.shared.caching
			} else if asked && c.Marks&cache.Remembers == 0 && !yield(&c.Call) {
				return
			}
		}
	}
}

// Watched reports whether the transaction of an Exec round must not run if one of the client's watched keys has changed.
func (r *Round) Watched() bool { return r.exec.watched }

// StepExec continues an Exec round whose batch is complete. It runs the commands for the session. If the next command is
// one for the node, it returns true: let the node run NodeCall, and then call StepExec again.
func (s *Session) StepExec(r *Round) (node bool) {
	e := &r.exec
	if e.next == e.header {
		r.restoreFlushes()
		s.conclude(r)
		s.micros = r.execBegan(s.micros)
	}
	for ; e.next < len(r.calls); e.next++ {
		c := &r.calls[e.next]
		s.micros = max(s.micros, c.Tick)
		if c.by != own {
			continue
		}
		r.mine.Proto = s.proto
		c.From = r.mine.Mark()
		c.To = c.From
		if c.Cmd == s.shared.exec {
			continue
		}
		if text := s.recheckStep(c); text != "" {
			r.mine.Error(text)
			c.refused, c.To = true, r.mine.Mark()
			continue
		}
		switch c.Cmd.Scope {
		case cache.ScopeNode:
			c.Reply = &r.mine
			r.alone = e.next
			e.next++
			return true
		case cache.ScopeWalk: // this node has no cluster
			r.mine.Error(errAlone)
			c.To = r.mine.Mark()
		default:
			s.runOwn(r, c)
			s.mute.lift = false
			c.DB = s.db
			c.To = r.mine.End(c.From)
		}
	}
	if s.multi == nil { // otherwise readmitExec has reopened the transaction
		s.tracking &^= cachingSaid
	}
	return false
}

// conclude replies to EXEC: with the first line of the array, or with an error or null if the transaction did not run.
func (s *Session) conclude(r *Round) {
	e := &r.exec
	header, last := &r.calls[e.header], &r.calls[len(r.calls)-1]
	header.Now = last.Now
	e.next++
	switch {
	case e.fault != "":
		r.mine.Error(s.breakChainOf(e.shard, e.fault))
		header.refused = true
	case last.Verdict <= cache.Accepted:
		r.mine.Array(len(r.calls) - e.header - 2)
		header.To = r.mine.Mark()
		return
	default:
		header.refused = refuseExec(&r.mine, &last.Call)
	}
	header.Cmd, header.Args, header.To = last.Cmd, last.Args, r.mine.Mark()
	clear(r.calls[e.next:])
	r.calls = r.calls[:e.next]
}

// refuseExec appends the reply to an EXEC whose verdict has kept its transaction from running. It reports whether the
// statistics count the command as rejected.
func refuseExec(to *resp.Reply, exec *cache.Call) (rejected bool) {
	switch v := exec.Verdict; v {
	case cache.Touched:
		to.NullArray()
	case cache.TooLong:
		most := strconv.Itoa(cache.MaxReplicated)
		to.Error("ERR the transaction is larger than " + most + " bytes, the most that is replicated")
	case cache.NoMemory, cache.Crowded, cache.DiskFull, cache.Outgrown:
		to.Error(errDiscarded + v.Fault(exec))
		return true
	default:
		to.Error(v.Fault(exec))
	}
	return false
}

// resetExec frees the memory of a long transaction.
func (r *Round) resetExec() {
	r.alone, r.exec = 0, exec{}
	if cap(r.calls) > 4*maxCalls {
		r.calls = make([]call, 0, fewCalls)
	}
}

// The session answers the TIME commands of a transaction after all its scripts have run, each with a time of its own
// and perhaps by the clock of another node. So that time does not fall from reply to reply, TIME shows the last
// cache.Call.Tick before it. If another node runs the scripts, it also gets the TIME commands, and its replies become
// their ticks.

// execCalls returns the calls of the transaction of an Exec round. The last one is EXEC.
func (r *Round) execCalls() []call { return r.calls[r.exec.header+1:] }

// execBegan returns the time before the first tick of a transaction that has run. admitted is the time of its round.
func (r *Round) execBegan(admitted int64) int64 {
	calls := r.execCalls()
	for i := range calls {
		if tick := calls[i].Tick; tick != 0 {
			return min(admitted, tick)
		}
	}
	return admitted
}

// awayCalls returns the calls of a transaction that another node runs: its batch, and TIME if it has a script.
func (r *Round) awayCalls() iter.Seq[*call] {
	return func(yield func(*call) bool) {
		calls := r.execCalls()
		scripts := slices.ContainsFunc(calls, func(c call) bool { return runsScript(c.Cmd) })
		for i := range calls {
			if c := &calls[i]; (c.by != own || scripts && c.Cmd.Name == "time") && !yield(c) {
				return
			}
		}
	}
}

// tickIn returns the microseconds in a reply to TIME, or 0 if it is an error.
func tickIn(reply []byte) int64 {
	var room [2][]byte
	parts, _, ok := resp.CutCommand(room[:0], reply)
	if !ok || len(parts) != len(room) {
		return 0
	}
	seconds, _ := cache.ParseInt(parts[0])
	micros, _ := cache.ParseInt(parts[1])
	return seconds*1e6 + micros
}
