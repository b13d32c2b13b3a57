package session

import (
	"slices"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/session/trait"
)

// Other clients must see a pipeline's commands take effect in order. A session runs them in rounds, and a Spread round
// has one batch for each target (a shard, or a shard actor on a standalone server). Rounds run sequentially, and so do
// the commands within a batch, so only Spread rounds with several batches need care.
//
// In a cluster, there is no ordering across shards, so a round covers a single shard unless the client follows
// redirects or the pipeline-order setting is "shard". The exceptions are the parts of a divided command, reads (see
// parallel_read.go) and, if pipeline-order is "home", writes to keys that match spread-keys (see joinsSpreadWrites).
//
// On a standalone server, the caller that runs the round makes all batches take effect at the same instant. But one
// batch may pause partway, for long replies or a long command, after other batches have already run later commands. So
// a round with several batches must meet one of two conditions:
//
//	it only reads            the later commands can run again; see Round.Serialize
//	all commands are brief   no batch needs to pause

// traits is a set of flags that describe a command, or the union of those flags for a round.
type traits uint8

const (
	acts      traits = 1 << iota // has side effects, so it must not run twice
	logs                         // goes through the log, if there is one
	lasts                        // not brief: may run for a long time or have a long reply
	fetches                      // replies with a string value
	asksFetch                    // like fetches, but only with the GET option
	unbounded                    // a script whose running time has no bound; see script.Unbounded
	glances                      // a fast read of a key or the clock, though not necessarily brief
	unordered                    // the round writes only spread keys, in several shards; see joinsSpreadWrites
)

const (
	briefArgs    = 1024 // a command with more arguments is not brief
	briefFetches = 32   // maximum string values fetched by a round that cannot pause; more start a new round
)

// traitsOf returns the traits of every command, indexed by command ID.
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
		// Any script may publish.
		if cmd.Flags&(cache.Write|cache.MayReplicate) != 0 || cmd.Scope == cache.ScopeScript {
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

// keepsOrder reports whether a command for target can join the round without breaking pipeline order. If so, it adds
// the command's traits to r.traits. In a cluster, it only ever adds unbounded and unordered.
func (s *Session) keepsOrder(r *Round, target int, cmd *cache.Command, args [][]byte) bool {
	if (cmd.Handler != nil || r.traits&unbounded != 0) && !s.keepsTTLs(r, target, cmd, args) {
		return false
	}
	if r.routes != nil {
		if r.publishes && r.spreadsWith(target) && script.MayPublish(cmd, args) {
			return false // a client's messages must stay in order
		}
		return !r.spreadsWith(target) ||
			!r.txns.on && (!s.ordersShards() || s.joinsSpreadWrites(r, cmd, args) || s.joinsParallelRead(r, cmd, args))
	}
	t := s.shared.traits[cmd.ID]
	if t&lasts != 0 {
		if p, _ := script.Of(cmd); p != nil { // scripts share a command ID, so look at the script itself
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

// joinsSpreadWrites reports whether a command may join a round for a different shard, because pipeline-order is "home",
// and the command and all earlier ones only write spread keys. Any other command waits for the next round. For example,
// a push to a job queue must not overtake the values that were written for that job.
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

// writesSpreadKeys reports whether a command is a plain write whose keys all match spread-keys. A key with a hash tag
// is matched by its tag, so writes to keys that are tagged into the home shard, such as job queues, keep their order.
func (sh *Shared) writesSpreadKeys(cmd *cache.Command, args [][]byte) bool {
	return cmd.Flags&cache.Write != 0 && !runsScript(cmd) && sh.separableOn(cmd, args, (*cache.Layout).Spreads)
}

// keepsTTLs is the part of keepsOrder that protects TTLs. It returns false if a command uses the time and the round has
// an unbounded script on another target, because a TTL that the command sets could expire while the script is still
// running.
//
// In a cluster, one unbounded script does not wait for another. That would cost one commit per script, and a script's
// own running time counts against its TTLs anyway.
func (s *Session) keepsTTLs(r *Round, target int, cmd *cache.Command, args [][]byte) bool {
	isUnbounded := cmd.Handler != nil && script.Unbounded(cmd, args)
	if r.traits&unbounded != 0 && r.spreadsWith(target) && script.UsesTime(cmd, args) {
		// With a write-ahead log there is no need to wait, because a round that writes runs as a single batch.
		if r.routes == nil && !s.shared.logged.Load() || r.routes != nil && !isUnbounded {
			return false
		}
	}
	if isUnbounded {
		r.traits |= unbounded
	}
	return true
}

// scriptTraits returns a script's traits. A script is brief if it runs only a few brief commands. TIME and PUBLISH do
// not count as brief, because they would reveal the order in which a round's batches run.
func (sh *Shared) scriptTraits(p *script.Script) traits {
	if !p.Straight() {
		return acts | lasts
	}
	t := acts
	for _, cmd := range p.Commands {
		if cmd.Has(cache.GetsField) { // in a script, GET and HGET both copy their value, so treat HGET like GET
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

// spreadsWith reports whether adding a command for target would leave the round with several targets.
func (r *Round) spreadsWith(target int) bool {
	return r.kind == Spread && (len(r.targets) > 1 && !r.txns.on || r.targets[0] != target)
}

// Repeatable reports whether a Spread round on a standalone server is read-only. If it is not, and it has several
// batches, then all of its commands are brief.
func (r *Round) Repeatable() bool { return r.traits&acts == 0 }

// Serialize converts the rest of a Spread round on a standalone server into a Hold round, which runs as one batch while
// all of its shard actors are held. Commands whose replies have not been emitted run again, so the round must be
// Repeatable if any of them has already run. Call it before the round starts, or after Resume.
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
