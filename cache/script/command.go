package script

import (
	"math"
	"slices"
	"strconv"
	"unsafe"

	"duva/cache"
	"duva/cache/script/lua"
	"duva/resp"
)

// This file follows a command from redis.call to its reply.

// treatment describes how an engine dispatches and charges for a command.
type treatment struct {
	allowed       bool
	own           ownCommand           // nil if package cache runs the command
	deterministic deterministicCommand // mainly for logged scripts; nil if the normal reply is deterministic
	cost          cache.Cost

	discount int // see discountOf
}

// treatmentsOf returns the treatment of each command in table, indexed by command ID.
func treatmentsOf(table *cache.Table, legacy bool) []treatment {
	all := make([]treatment, len(table.All()))
	for id, cmd := range table.All() {
		t := treatment{own: legacyCommands[cmd.Name], discount: discountOf(cmd)}
		t.allowed = cmd.Flags&cache.NoScript == 0 && (cmd.Run != nil || t.own != nil)
		if !legacy {
			t.deterministic, t.cost = deterministicCommands[cmd.Name], cache.CostOf(cmd)
			switch own := ownCommands[cmd.Name]; {
			case own != nil:
				t.own, t.allowed = own, true
			case cmd.Flags&cache.Blocking != 0: // returns at once, as in a transaction
				t.allowed = true
			case !t.allowed && cmd.Flags&cache.NoScript == 0:
				t.own, t.allowed = askServer, true
			}
		}
		all[id] = t
	}
	return all
}

// longArgument is the number of bytes per argument that are charged in full. Further bytes are discounted.
const longArgument = 1 << 10

// readArguments converts Lua values into command arguments in e.args. It fails unless all are strings or numbers.
func (e *Engine) readArguments(values []lua.Value) (errText string) {
	if len(values) == 0 {
		return "ERR " + errNoArguments
	}
	args := resized(e.args, len(values))
	e.args, e.digits = args, e.digits[:0]
	for i, v := range values {
		if text, ok := v.Text(); ok {
			e.state.Spend(lua.Step + min(len(text), longArgument))
			if len(text) > longArgument {
				e.spendDiscounted(len(text)-longArgument, usualDiscount)
			}
			// No copy is needed: the cache copies short arguments, and nothing modifies long ones.
			args[i] = unsafe.Slice(unsafe.StringData(text), len(text))
		} else if f, ok := v.Float(); ok {
			e.state.Spend(2 * lua.Step)
			from := len(e.digits)
			e.digits = appendArgument(e.digits, f, e.legacy)
			args[i] = e.digits[from:]
		} else {
			return "ERR " + errArgumentType
		}
	}
	return ""
}

// resized returns list with length n, for the caller to overwrite. It clears only the elements that it cuts off,
// because clearing pointers is slow.
func resized[T any](list []T, n int) []T {
	if n > cap(list) {
		return slices.Grow(list[:0], n)[:n]
	}
	if n < len(list) {
		clear(list[n:])
	}
	return list[:n]
}

// command implements redis.call (if raises is set) and redis.pcall.
func (e *Engine) command(t *lua.Thread, values []lua.Value, raises bool) error {
	if errText := e.readArguments(values); errText != "" {
		return e.raise(t, errText, raises)
	}
	args := e.args
	cmd := e.find(args)
	if cmd == nil {
		return e.refuse(t, "ERR "+errUnknown, raises)
	}
	e.reply.Reset()
	e.discount = e.treatments[cmd.ID].discount
	errText := e.check(cmd, args)
	switch {
	case errText != "":
	case e.sweep != nil:
		errText = e.doSweeping(cmd, args)
	default:
		errText = e.do(cmd, args)
	}
	if errText != "" {
		e.count(cmd, Refused)
		return e.refuse(t, errText, raises)
	}
	// The reply may reference a large value many times, and replyBytes copies it each time.
	if err := t.Afford(e.reply.Len()); err != nil {
		return err
	}
	r := reader{t: t, rest: e.replyBytes(), modern: e.reply.Proto == 3, trial: e.trial}
	if e.sweep != nil && isScan(cmd) {
		e.sweep.noteScan(cmd, r.rest)
	}
	v := r.value(0)
	// Drop a large buffer, because the next reply or the script's result may need the memory.
	if cap(e.flat) > resp.PieceBytes {
		e.flat = nil
	}
	if r.err != nil {
		return r.err
	}
	if cmd.Has(cache.RemovesRange) && !r.failed {
		n, _ := v.Float()
		e.removed += int64(n)
	}
	if r.failed {
		e.count(cmd, Failed)
		e.noteFailure()
	} else {
		e.count(cmd, Succeeded)
	}
	if e.countsLater && cmd.Flags&cache.MayReplicate != 0 && cmd.Flags&cache.PubSub != 0 && !r.failed {
		v = e.countPlaceholder()
	}
	return deliver(t, v, raises && r.failed)
}

// find looks up a command that the script calls. It returns nil if the command is unknown.
//
// A logged script cannot use commands and options from later levels than its entry. It must get the same error as on a
// replica that runs an older release, because it could store that error in a key. If the script fails and such a
// command was its last one, the client is told the real reason, which is saved in e.tooNew.
func (e *Engine) find(args [][]byte) *cache.Command {
	cmd := e.store.Table.Find(args)
	level := int(e.call.Level)
	if e.legacy {
		level = 3
	}
	e.tooNew = ""
	if cmd == nil || level == 0 {
		return cmd
	}
	if cmd.AllowsArity(len(args)) {
		e.tooNew = cmd.Refusal(args, level)
	}
	return cmd.AtLevel(level)
}

// count audits a command, and adds it to the statistics unless this node is only replaying the script from a log.
func (e *Engine) count(cmd *cache.Command, outcome Outcome) {
	e.audit(cmd, outcome)
	if e.store.Count != nil && e.marks&cache.Unheard == 0 {
		e.store.Count(e.number, cmd, outcome)
	}
}

// check returns the error for a command that the script may not run, or "". It checks in the same order as Redis.
// Whether the command's keys are available is checked later, by do.
func (e *Engine) check(cmd *cache.Command, args [][]byte) (errText string) {
	switch {
	case !cmd.AllowsArity(len(args)):
		return "ERR " + errArity
	case !e.treatments[cmd.ID].allowed, cmd.Flags&cache.Admin != 0 && cmd.Name == "debug" && !e.conditions.Debug:
		return "ERR " + errNotAllowed
	case e.legacy && cmd.StreamsFrom != 0 && cmd.Blocks(args):
		return "ERR " + string(args[0]) + errBlocks
	}
	if d, refused := e.denies(cmd, args); refused {
		if e.invocation != nil {
			e.invocation.deny(d)
		}
		return "ERR " + d.text(e.conditions.User)
	}
	switch {
	case e.reads && cmd.Flags&(cache.Write|cache.MayReplicate) != 0:
		return "ERR " + errReadOnly
	case e.legacy && cmd.Flags&cache.Write != 0 && e.space.HasOrigins():
		return "ERR " + errOrigins
	}
	return ""
}

// denies reports whether the user's ACL forbids a command, and why.
func (e *Engine) denies(cmd *cache.Command, args [][]byte) (d Denial, refused bool) {
	if e.guard.rights == nil {
		return d, false
	}
	checked := len(args)
	// Charge only for the command name and the keys, because values are never matched against ACL rules.
	if cmd.Flags&cache.PubSub == 0 && !e.call.Below(discountLevel) {
		keys, _ := cmd.CountKeys(args)
		checked = min(checked, 1+max(keys, 0))
	}
	e.spend(len(e.conditions.Rules) * checked / 4)
	return e.guard.rights.Refuses(e.db, cmd, args)
}

// checkCommand implements redis.acl_check_cmd, which reports whether the user may run a command.
func (e *Engine) checkCommand(t *lua.Thread, a lua.Arguments) error {
	if errText := e.readArguments(a.Values); errText != "" {
		return e.raise(t, errText, true)
	}
	cmd := e.find(e.args)
	switch {
	case cmd == nil:
		return e.raise(t, "ERR Invalid command passed to redis.acl_check_cmd()", true)
	case !cmd.AllowsArity(len(e.args)):
		return e.raise(t, "ERR Wrong number of args for redis.acl_check_cmd()", true)
	}
	_, refused := e.denies(cmd, e.args)
	t.Return(lua.Bool(!refused))
	return nil
}

// do runs a command that has passed check. It returns an error if the command may not run on its keys, or if memory is
// full.
func (e *Engine) do(cmd *cache.Command, args [][]byte) (errText string) {
	if e.scout != nil {
		e.scoutCommand(cmd, args)
		return ""
	}
	if e.trial != nil {
		return e.trial.do(cmd, args)
	}
	return e.perform(cmd, args)
}

const errLabelQuery = "ERR a label query needs all shards of the cluster, and a script runs on one: send the query by itself"

// perform runs a command against the engine's space. Unlike do, it never diverts the command to a dry run (a scout or
// trial).
func (e *Engine) perform(cmd *cache.Command, args [][]byte) (errText string) {
	treatment := &e.treatments[cmd.ID]
	if treatment.own != nil {
		e.trace(cmd, args)
		treatment.own(e, args, &e.reply)
		return ""
	}
	if e.bounded && cmd.Scope == cache.ScopePatterns {
		if option := e.deniedPatterns(cmd, args); option != "" {
			e.reply.Error(cache.ErrorOfPatterns(option))
			return ""
		}
	}
	if cmd.Has(cache.QueriesLabels) {
		if e.bounded {
			return errLabelQuery
		}
		if e.guard.rights != nil {
			cmd = cmd.LimitedTo(e.guard.rights.Readable(e.db, cmd, args))
		}
	}
	c, errText := e.newCall(cmd, args)
	if errText == "" && cmd.Flags&cache.Write != 0 {
		errText = e.admitWrite(c)
	} else if errText == "" && e.guard.origins != nil {
		errText = e.checkLoaded(c)
	}
	if errText != "" {
		return errText
	}
	e.trace(cmd, args)
	if e.invocation != nil && e.invocation.Tracks && cmd.Flags&cache.ReadOnly != 0 {
		c.Marks, e.hasRead = c.Marks|cache.Remembers, true
	}
	switch {
	case e.legacy:
		e.runLegacy(c)
	case treatment.deterministic != nil && (e.logged || e.bounded && listsAllKeys(cmd) && len(e.call.Keys) > 0):
		treatment.deterministic(e, c)
	default:
		e.runOnKeys(c)
	}
	return ""
}

func (e *Engine) trace(cmd *cache.Command, args [][]byte) {
	if e.invocation != nil && e.invocation.Traces {
		e.invocation.trace(cmd, args, e.db)
	}
}

// newCall builds the cache.Call for a command. It returns an error if a key is not local, or if the command is not
// allowed in a cluster.
func (e *Engine) newCall(cmd *cache.Command, args [][]byte) (c *cache.Call, errText string) {
	n, _ := cmd.CountKeys(args)
	e.keys = resized(e.keys, n)
	for i := range n {
		key := &e.keys[i]
		*key = e.key(args[cmd.KeyAt(args, i)])
		if !e.space.Has(key) || e.bounded && !e.inShard(key) {
			return nil, "ERR " + errNotLocal
		}
	}
	if e.calls++; e.calls%callsPerCheck == 0 {
		e.state.Check()
	}
	c = &e.inner
	*c = cache.Call{} // faster than one literal, which would be built elsewhere and copied
	c.Cmd, c.Args, c.Keys, c.Reply = cmd, args, e.keys, &e.reply
	c.DB, c.Now, c.Seed, c.Client = e.db, e.call.Now, e.call.Seed, e.call.Client
	if e.call.Below(distinctLevel) {
		c.Seed += e.calls
	} else {
		c.Step = uint32(e.calls)
	}
	c.Marks, c.Level, c.Verdict, c.Logged = e.marks, e.call.Level, e.call.Verdict, e.call.Logged
	if e.bounded {
		if errText := e.checkBounds(c); errText != "" {
			return nil, "ERR " + errText
		}
	}
	if r := e.call.Rehearsal; r != nil {
		r.Supply(c)
	}
	if e.mayStray && e.straysOrScans(c) {
		e.stray()
	}
	return c, ""
}

// admitWrite returns the error for a write that must not run, or "". Once a write is admitted, the script can no longer
// be killed; only its budget can stop it.
func (e *Engine) admitWrite(c *cache.Call) (errText string) {
	if e.guard.origins != nil {
		if errText = e.checkOrigins(c); errText != "" {
			return errText
		}
	}
	if e.needsRoom && c.Cmd.Flags&cache.DenyOOM != 0 && e.full(c) {
		return cache.ErrMemory
	}
	if e.growth.Refuses(c) && !e.passesCeiling() { // only in level 9 entries
		return errCeiling
	}
	e.needsRoom = false
	if !e.writes {
		e.writes = true
		if e.long.call != nil {
			e.state.Check() // last chance for a pending kill; later ones are refused
		}
	}
	return ""
}

// full reports whether there is no memory for a call. For a logged script, the node that built the entry has already
// decided this, so that all replicas agree.
func (e *Engine) full(c *cache.Call) bool {
	if e.logged {
		return e.call.Full
	}
	c.Marks &^= cache.Unlimited
	verdict := e.space.Judge(c)
	c.Marks |= cache.Unlimited
	return verdict == cache.NoMemory
}

// runOnKeys runs a call on the keys visible to the script, and charges for its work.
func (e *Engine) runOnKeys(c *cache.Call) {
	space := e.space
	if e.bounded && len(c.Keys) == 0 && len(e.call.Keys) > 0 {
		space = space.Only(func(shard int) bool { return shard == int(e.call.Keys[0].Shard) })
	}
	if e.legacy {
		space.Do(c)
		return
	}
	e.runWithinBound(space, c)
}

// key returns the cache.Key for name. Most keys come from KEYS, so it tries to reuse those of the script's call.
func (e *Engine) key(name []byte) cache.Key {
	for i := range min(len(e.call.Keys), 4) {
		if k := &e.call.Keys[i]; len(k.Bytes) == len(name) && unsafe.SliceData(k.Bytes) == unsafe.SliceData(name) {
			return *k
		}
	}
	return e.space.Layout().Key(name)
}

// replyBytes returns the last command's reply as one contiguous slice.
func (e *Engine) replyBytes() []byte {
	if !e.reply.HasParts() {
		return e.reply.Buf
	}
	e.flat = e.reply.AppendTo(slices.Grow(e.flat[:0], e.reply.Len()))
	// Release e.reply, or a long reply would be in memory three times, counting e.flat and the Lua values. An error
	// is kept for noteFailure.
	if resp.Kind(e.flat[0]) != resp.KindError {
		e.reply.Recycle()
	}
	return e.flat
}

// appendArgument formats a number as a command argument, with the fewest digits that round-trip. If legacy is set, it
// uses 17 significant digits, like Redis 7.0.
func appendArgument(b []byte, f float64, legacy bool) []byte {
	whole := math.Abs(f) <= 1<<62
	if legacy {
		whole = math.Abs(f) < 1e17 && (f != 0 || !math.Signbit(f))
	}
	switch {
	case whole && float64(int64(f)) == f:
		return strconv.AppendInt(b, int64(f), 10)
	case f != f:
		return append(b, "-nan"...)
	case !legacy || math.IsInf(f, 0):
		return resp.AppendDouble(b, f)
	}
	return strconv.AppendFloat(b, f, 'g', 17, 64)
}
