package session

import (
	"slices"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/internal/command/trait"
)

// Other clients must see the commands of a pipeline take effect in their order. Rounds run one after another, and so do
// the commands of a batch. That leaves the Spread rounds with several batches.
//
// Shards of a cluster have no common order, so there a round has one batch, unless the client is meant to know shards.
// For reads see parallel_read.go, and for the writes of a cache see joinsSpreadWrites.
//
// On a standalone server the driver lets all batches take effect at one instant. But a batch may stop halfway, at long
// replies or at a long command, when others have run later commands. So such a round is of one of two sorts:
//
//	it only reads            the later commands can run again: see Round.Serialize
//	all commands are brief   no batch needs to stop

// traits say what a command, or some command of a round, may do.
type traits uint8

const (
	acts      traits = 1 << iota // it has an effect, so it must not run twice
	logs                         // it passes the log, if there is one
	lasts                        // it is not brief: it may take long, or have a long reply
	fetches                      // its reply is a string value
	asksFetch                    // it fetches if it has the option GET
	unbounded                    // see script.Unbounded
	glances                      // it is a fast read of keys or of the clock, although it may not be brief
	unordered                    // the round writes only spread keys, of several shards: see joinsSpreadWrites
)

const (
	briefArgs    = 1024 // a command with more arguments is not brief
	briefFetches = 32   // string values in the replies of a round that cannot stop; the next one begins another round
)

// traitsOf returns the traits of all commands, by their ids.
func traitsOf(table *cache.Table) []traits {
	all := make([]traits, len(table.All()))
	for id, cmd := range table.All() {
		switch {
		case cmd.Has(cache.GetsStrings) && cmd.HasOneKey():
			all[id] = fetches
		case cmd.Name == "set":
			all[id] = asksFetch
		case !cmd.Has(cache.Brief):
			all[id] = lasts
		}
		const fastRead = cache.Fast | cache.ReadOnly
		if cmd.Flags&fastRead == fastRead && cmd.HasOneKey() || cmd.Has(trait.TellsTime) {
			all[id] |= glances
		}
		if cmd.Flags&(cache.Write|cache.MayReplicate) != 0 || cmd.Scope == cache.ScopeScript { // any script may publish
			all[id] |= acts
		}
	}
	return all
}

// OrderByShard sets whether forwarded pipelines keep their order only within each shard, which is faster.
func (sh *Shared) OrderByShard(on bool) { sh.byShard.Store(on) }

// OrderByHome sets whether consecutive writes of spread keys keep their order only within each shard.
func (sh *Shared) OrderByHome(on bool) { sh.byHome.Store(on) }

// ordersShards reports whether the session's commands for different shards of a cluster must run one after another.
func (s *Session) ordersShards() bool {
	return (s.forward || s.shared.forwards.Load()) && !s.relay && !s.shared.byShard.Load() && s.division == nil
}

// keepsOrder reports whether a command for a target can join the round, and notes its traits if so.
func (s *Session) keepsOrder(r *Round, target int, cmd *cache.Command, args [][]byte) bool {
	if (cmd.Handler != nil || r.traits&unbounded != 0) && !s.keepsTTLs(r, target, cmd, args) {
		return false
	}
	if r.routes != nil {
		if r.publishes && r.spreadsWith(target) && script.MayPublish(cmd, args) {
			return false // the messages of a client keep their order
		}
		return !r.spreadsWith(target) ||
			!r.txns.on && (!s.ordersShards() || s.joinsSpreadWrites(r, cmd, args) || s.joinsParallelRead(r, cmd, args))
	}
	t := s.shared.traits[cmd.ID]
	if t&lasts != 0 {
		if p, _ := script.Of(cmd); p != nil { // the rows of scripts share an id
			t = s.shared.scriptTraits(p)
		}
	}
	if cmd.Flags&cache.Write != 0 {
		t |= logs
	}
	if t&fetches != 0 || t&asksFetch != 0 && slices.ContainsFunc(args[3:], isGet) {
		r.fetched++
	}
	if len(args) > briefArgs || r.fetched > briefFetches {
		t |= lasts
	}
	t |= r.traits
	if t&(acts|lasts) == acts|lasts && r.spreadsWith(target) && !(t&logs != 0 && s.shared.logged.Load()) {
		return false
	}
	r.traits = t
	return true
}

// joinsSpreadWrites reports whether a command may join a round for another shard, because it and all earlier ones write
// spread keys. Any other command waits for the next round, so a job never overtakes the values before it.
func (s *Session) joinsSpreadWrites(r *Round, cmd *cache.Command, args [][]byte) bool {
	if !s.shared.byHome.Load() || !s.shared.writesSpreadKeys(cmd, args) {
		return false
	}
	keepsPlace := func(c call) bool { return c.by != own && !s.shared.writesSpreadKeys(c.Cmd, c.Args) }
	if r.traits&unordered == 0 && slices.ContainsFunc(r.calls, keepsPlace) {
		return false
	}
	r.traits |= unordered
	return true
}

// writesSpreadKeys reports whether a command is a plain write of named keys. A key that its hash tag keeps in the home
// does not count, because it may be a queue.
func (sh *Shared) writesSpreadKeys(cmd *cache.Command, args [][]byte) bool {
	return cmd.Flags&cache.Write != 0 && !runsScript(cmd) && sh.separableOn(cmd, args, (*cache.Layout).Spreads)
}

// keepsTTLs is keepsOrder for a command whose TTL could run out while an earlier script runs on another target. In a
// cluster, unbounded scripts do not wait for each other: that would cost a commit for each, and their own run time
// counts towards their TTLs in any case.
func (s *Session) keepsTTLs(r *Round, target int, cmd *cache.Command, args [][]byte) bool {
	lasting := cmd.Handler != nil && script.Unbounded(cmd, args)
	if r.traits&unbounded != 0 && r.spreadsWith(target) && script.UsesTime(cmd, args) {
		if r.routes == nil && !s.shared.logged.Load() || r.routes != nil && !lasting { // a journal gets one batch
			return false
		}
	}
	if lasting {
		r.traits |= unbounded
	}
	return true
}

// scriptTraits returns the traits of a script. It is brief if it only runs a few brief commands. TIME and PUBLISH are
// not among those, because they would show in which order the batches of a round run.
func (sh *Shared) scriptTraits(p *script.Script) traits {
	if !p.Straight() {
		return acts | lasts
	}
	t := acts
	for _, cmd := range p.Commands {
		if cmd.Has(cache.GetsField) { // a script copies a string, too, so HGET costs no more than GET
			t |= fetches
		} else {
			t |= sh.traits[cmd.ID]
		}
	}
	if t&asksFetch != 0 {
		return t&^asksFetch | fetches
	}
	return t
}

func isGet(option []byte) bool { return cache.Is(option, "get") }

// spreadsWith reports whether the round would have several targets with a command for this one.
func (r *Round) spreadsWith(target int) bool {
	return r.kind == Spread && (len(r.targets) > 1 && !r.txns.on || r.targets[0] != target)
}

// Repeatable reports whether a Spread round of a standalone server only reads. If not, and if it has several batches,
// all its commands are brief.
func (r *Round) Repeatable() bool { return r.traits&acts == 0 }

// Serialize turns the rest of a Spread round of a standalone server into a Hold round. Commands whose replies have not
// been emitted run again, so the round must be Repeatable if any has run. Call it before the round, or after Resume.
func (r *Round) Serialize() {
	for n := range r.used() {
		b := &r.batches[n]
		b.Abandon()
		b.Last, b.Rests, b.Spent = nil, 0, 0
		r.recycle(n)
	}
	for i := range r.calls {
		c := &r.calls[i]
		if c.by == own {
			continue
		}
		if c.Remainder != nil {
			c.Remainder.Abandon()
		}
		c.by, c.Reply, c.Remainder = 0, nil, nil
		c.Spent = 0
		if i >= r.emitted {
			r.batches[0].Add(&c.Call)
		}
	}
	r.kind = Hold
	slices.Sort(r.targets)
}
