package session

import (
	"slices"

	"duva/cache"
	"duva/cluster/session/splitcheck"
)

// A round (a group of commands that run together) is built using the layout in its routes. A shard that has since split
// returns its batches unexecuted. Once the routes include the child shards, Reroute passes the commands on to them:
//
//	commands with keys              get one batch per child, in order
//	a transaction                   moves to the child with its slot, or is aborted if the client watches keys
//	FLUSHALL                        is repeated for each child
//	part of a multi-shard command   gets errSplit if no single child can run it, and is planned again; see division

// errSplit rejects a command that was planned for a different set of shards than the routes have. Clients normally do
// not see it, because the division or the forwarding node plans the command again.
const errSplit = "TRYAGAIN the shard has split: send the command again"

// complete fills in the fields of new routes that derive from this node's keyspace and from the previous routes.
func (sh *Shared) complete(to, before *Routes) {
	switch live := sh.Layout; {
	case to.Layout == nil:
		to.Layout = live.First()
	case to.Layout.HashKey != live.HashKey || to.Layout.Owners != live.Owners,
		live.Spread != nil && to.Layout.Spread != live.Spread:
		own := *to.Layout
		own.HashKey, own.Owners, own.Databases = live.HashKey, live.Owners, live.Databases
		own.Spread = live.Spread
		to.Layout = &own
	}
	if before == nil || !to.Member || !to.HasSplit() && sh.Layout.Numbers() == sh.Layout.Shards {
		return
	}
	to.inherited = nil
	for _, shard := range to.Layout.Present() {
		splits := !before.Layout.Has(shard) || !sh.Layout.Has(shard) || slices.Contains(before.inherited, shard)
		if route := &to.Shards[shard]; splits && !route.Led && route.Address == "" && before.Keeps(shard) {
			to.inherited = append(to.inherited, shard)
		}
	}
}

// HasSplit reports whether the routes reflect at least one shard split.
func (to *Routes) HasSplit() bool {
	return to != nil && to.Layout != nil && to.Layout.Numbers() > to.Layout.Shards
}

// Keeps reports whether this node leads shard, or led its parent and shard has no leader yet. If this node has applied
// a split that the routes don't show yet, a child is looked up as its parent. Once the routes show the split, Keeps is
// false for the parent.
func (to *Routes) Keeps(shard int) bool {
	if to.Layout != nil {
		shard = min(shard, to.Layout.Shard(to.Layout.FirstSlot(shard))) // ancestors have lower numbers
	}
	return to.Shards[shard].Led || slices.Contains(to.inherited, shard)
}

// Heirs returns the current shards that cover a shard's slots: the shard itself, or its descendants if it has split.
func (to *Routes) Heirs(shard int) (heirs []int) {
	l := to.Layout
	for slot := l.FirstSlot(shard); slot < l.EndSlot(shard); slot = l.EndSlot(l.Shard(slot)) {
		heirs = append(heirs, l.Shard(slot))
	}
	return heirs
}

// covers reports whether a slot is in a shard's range. The shard may already have split.
func covers(l *cache.Layout, shard, slot int) bool {
	return l.FirstSlot(shard) <= slot && slot < l.EndSlot(shard)
}

// layoutOf returns the layout of the routes, or the node's own layout if to is nil.
func (sh *Shared) layoutOf(to *Routes) *cache.Layout {
	if to == nil {
		return sh.Layout
	}
	return to.Layout
}

// followSplit passes the rest of batch n to the children of its shard, which is no longer in the round's routes. If the
// split made a replicated cluster sharded, the commands of this node's own clients are admitted again instead (see
// readmit.go).
func (s *Session) followSplit(r *Round, n int) {
	b := &r.batches[n]
	first := b.First
	b.Abandon() // a long command's progress applied to the parent shard
	b.First = first
	switch {
	case r.kind == Exec:
		s.moveExec(r)
	case r.kind == Flush:
		r.flushHeirs(n)
	case s.outgrew(r.targets[n]) && !s.trusted() && s.division == nil:
		s.readmit(r)
	default:
		s.regroup(r, n)
	}
	for i := range r.calls { // r.batches may have been reallocated
		if c := &r.calls[i]; c.by != own && c.Reply != nil {
			c.Reply = &r.batches[c.by].Reply
		}
	}
}

// regroup splits the rest of batch n by shard. The first command stays in batch n unless it is rejected. If the
// client's order must be preserved, only consecutive commands share a batch, and the driver resumes the batches one
// after another.
func (s *Session) regroup(r *Round, n int) {
	parent, proto, byShard := r.targets[n], r.batches[n].Reply.Proto, map[int]int{}
	r.batches[n].First = nil
	ordered := s.ordersShards() && r.traits&unordered == 0
	for i := r.emitted; i < len(r.calls); i++ {
		c := &r.calls[i]
		if c.by != n {
			continue
		}
		shard := rekey(r.routes.Layout, c.Keys)
		if shard == several || s.outgrew(parent) && !c.Answered() {
			s.answerAlone(r, c, parent, proto)
			continue
		}
		by, known := byShard[shard]
		switch {
		case known:
		case len(byShard) == 0:
			by = n
			r.retarget(n, shard)
		default:
			by = r.addTarget(shard)
		}
		// To keep the order, start a new batch whenever the shard changes. Such batches get no legs (pipelined
		// forwarding), because each leg would tie up a connection until the round ends.
		if ordered {
			clear(byShard)
		} else if !known {
			r.legs.regrouped = append(r.legs.regrouped, by)
		}
		c.by, byShard[shard] = by, by
		r.batch(c, proto)
	}
}

// answerAlone completes a call that no single child of the parent shard can run. The call gets its own batch.
func (s *Session) answerAlone(r *Round, c *call, parent int, proto int8) {
	c.by = r.addTarget(parent)
	r.batch(c, proto)
	b := &r.batches[c.by]
	b.First, c.Reply, c.From = nil, &b.Reply, b.Reply.Mark()
	switch {
	case c.Answered():
		c.Complete()
		return
	case isDenied(c.Cmd) && !isPart(c.Cmd):
		c.Cmd.Run(nil, &c.Call)
	default:
		b.Reply.Error(s.worded(s.breakChainOf(parent, errSplit)))
	}
	c.refused, c.To = true, b.Reply.End(c.From)
}

// rekey updates each key's shard according to layout l. It returns their common shard, or the constant several if they
// differ or there are no keys.
func rekey(l *cache.Layout, keys []cache.Key) int {
	for i := range keys {
		keys[i].Shard = int32(l.Shard(l.Slot(keys[i].Bytes)))
	}
	if slices.ContainsFunc(keys, func(k cache.Key) bool { return k.Shard != keys[0].Shard }) {
		return several
	}
	return shardOf(keys)
}

// retarget changes the target of batch n.
func (r *Round) retarget(n, target int) {
	r.numbers[r.targets[n]] = 0
	r.targets[n] = target
	r.number(n)
}

// flushHeirs replaces batch n of a Flush round with one batch for each descendant of its shard.
func (r *Round) flushHeirs(n int) {
	var complete []int
	for i := range r.used() {
		if r.batches[i].First == nil {
			complete = append(complete, i)
		}
	}
	parent := r.calls[1+n]
	for i, shard := range r.routes.Heirs(r.targets[n]) {
		args := slices.Concat(parent.Args[:1], [][]byte{number(shard)}, parent.Args[2:])
		if i == 0 {
			r.calls[1+n].Args = args
			r.retarget(n, shard)
			continue
		}
		c := r.addCall()
		*c = parent
		c.Args, c.by = args, r.addTarget(shard)
		r.batch(c, r.batches[n].Reply.Proto)
	}
	for _, i := range complete { // addCall may have relinked the calls of completed batches
		r.batches[i].First = nil
	}
}

// moveExec moves the transaction in an Exec round to the shard that now owns its slot. If the client watches keys, the
// transaction is aborted instead. If the split made a replicated cluster sharded, see readmitExec.
func (s *Session) moveExec(r *Round) {
	e, b := &r.exec, &r.batches[0]
	switch {
	case b.First.Answered(): // the origin has already accepted or rejected the writes, so any shard can write the reply
	case e.watched:
		r.Touch()
		return
	case s.outgrew(e.shard):
		s.readmitExec(r)
		return
	}
	e.shard = r.routes.Layout.Shard(e.slot)
	r.retarget(0, e.shard)
	for c := b.First; c != nil; c = c.Next {
		rekey(r.routes.Layout, c.Keys)
	}
	for _, f := range e.flushes {
		r.calls[f.call].Args = clearShard(e.shard, f.db)
	}
}

// partition groups items by the shard of their key. Groups appear in order of their first item, and items keep their
// order within a group.
func partition[T any](l *cache.Layout, all []T, key func(T) []byte) (groups [][]T) {
	numbers := map[int]int{}
	for _, thing := range all {
		shard := l.Shard(l.Slot(key(thing)))
		n, known := numbers[shard]
		if !known {
			n, numbers[shard] = len(groups), len(groups)
			groups = append(groups, nil)
		}
		groups[n] = append(groups[n], thing)
	}
	return groups
}

// noteHazard tells the node that the client relies on a feature that splitting the shard would break.
func (s *Session) noteHazard(kind splitcheck.Kind, shard int) {
	if s.shared.Hazard != nil {
		s.shared.Hazard(kind, shard)
	}
}

// noteUnsharded records a hazard if a replicated cluster runs a command that a sharded cluster would reject or run
// non-atomically.
func (s *Session) noteUnsharded(cmd *cache.Command, args [][]byte) {
	switch {
	case cmd == s.shared.swapDB:
		s.noteHazard(splitcheck.SwapDB, 0)
	case cmd.Scope == cache.ScopePatterns && s.deniedPatterns(s.shared.Routes(), s.nextDatabase(), cmd, args) != "":
		s.noteHazard(splitcheck.Patterns, 0)
	case cmd.HasOneKey(), cmd.Flags&cache.PubSub != 0, !spansSlots(s.shared.Layout, cmd, args):
	case cmd == s.shared.watch:
		s.noteCommand(splitcheck.Watch, cmd, args)
	case cmd.Scope == cache.ScopeScript:
		s.noteCommand(splitcheck.Script, cmd, args)
	case !cmd.Separable(args):
		s.noteCommand(splitcheck.Command, cmd, args)
	case cmd.Flags&cache.DenyOOM != 0 && !s.shared.divisible(cmd, args): // a command that stores values
		s.noteCommand(splitcheck.MultiSet, cmd, args)
	}
}

// noteCommand records a hazard, along with example keys, for a cross-slot command in a replicated cluster.
func (s *Session) noteCommand(kind splitcheck.Kind, cmd *cache.Command, args [][]byte) {
	s.noteHazard(kind, 0)
	s.noteKeys(queued{cmd: cmd, args: args})
}

// noteTxn records any hazard in the open transaction, which the cluster has accepted.
func (s *Session) noteTxn() {
	if !s.divisibleTxn() {
		s.noteSlot(s.multi.slot)
	}
}

// noteSlot records any hazard implied by the slot of an accepted WATCH or transaction.
func (s *Session) noteSlot(slot int) {
	switch {
	case slot == manySlots:
		s.noteHazard(splitcheck.Transaction, 0)
		s.noteKeys(s.multi.queue...)
	case slot != noSlot && s.watches != nil && s.watches.slot != slot:
		s.noteHazard(splitcheck.Watch, s.watches.shard)
	}
}
