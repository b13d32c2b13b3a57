package script

import (
	"math"
	"slices"
	"strconv"
	"unsafe"

	"duva/cache"
	"duva/cache/lua"
	"duva/resp"
)

// This file has the way of a command from redis.call to its reply.

// treatment says how an engine runs a command.
type treatment struct {
	allowed bool
	own     ownCommand    // nil: the cache runs it
	steady  steadyCommand // runs it in a script that a log repeats; nil: its usual reply is steady
	cost    cache.Cost

	discount int // see discountOf
}

// treatmentsOf returns the treatments of a table's commands by their ID.
func treatmentsOf(table *cache.Table, legacy bool) []treatment {
	all := make([]treatment, len(table.All()))
	for id, cmd := range table.All() {
		t := treatment{own: legacyCommands[cmd.Name], discount: discountOf(cmd)}
		t.allowed = cmd.Flags&cache.NoScript == 0 && (cmd.Run != nil || t.own != nil)
		if !legacy {
			t.steady, t.cost = steadyCommands[cmd.Name], cache.CostOf(cmd)
			switch own := ownCommands[cmd.Name]; {
			case own != nil:
				t.own, t.allowed = own, true
			case cmd.Flags&cache.Blocking != 0: // it does not wait, as in a transaction
				t.allowed = true
			case !t.allowed && cmd.Flags&cache.NoScript == 0:
				t.own, t.allowed = askServer, true
			}
		}
		all[id] = t
	}
	return all
}

// longArgument is the length beyond which the bytes of an argument get the discount.
const longArgument = 1 << 10

// readArguments converts the arguments of a command into e.args. It returns an error if they are no strings or numbers.
func (e *Engine) readArguments(values []lua.Value) (fault string) {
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
			// The arguments need no copy: the cache copies short ones, and nobody changes long ones.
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

// resized returns a list of n elements for the caller to overwrite. It clears only the elements that it cuts off,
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

// command runs a command of the script.
func (e *Engine) command(t *lua.Thread, values []lua.Value, raises bool) error {
	if fault := e.readArguments(values); fault != "" {
		return e.raise(t, fault, raises)
	}
	args := e.args
	cmd := e.find(args)
	if cmd == nil {
		return e.refuse(t, "ERR "+errUnknown, raises)
	}
	e.reply.Reset()
	e.discount = e.treatments[cmd.ID].discount
	fault := e.check(cmd, args)
	switch {
	case fault != "":
	case e.sweep != nil:
		fault = e.doSweeping(cmd, args)
	default:
		fault = e.do(cmd, args)
	}
	if fault != "" {
		e.count(cmd, Refused)
		return e.refuse(t, fault, raises)
	}
	if err := t.Afford(e.reply.Len()); err != nil { // the reply may refer to a large value many times, and replyBytes copies each
		return err
	}
	r := reader{t: t, rest: e.replyBytes(), modern: e.reply.Proto == 3}
	if e.sweep != nil && isScan(cmd) {
		e.sweep.noteScan(cmd, r.rest)
	}
	v := r.value(0)
	if cap(e.flat) > resp.PieceBytes { // the next reply or the result of the script needs that memory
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
		v = e.uncounted()
	}
	return deliver(t, v, raises && r.failed)
}

// find returns the row of a command that the script calls, or nil.
//
// A script from a log does not know the commands and options of later levels. It gets the same errors as on a replica of an
// earlier release, because it can store them. If it fails after such a command, its client gets the true reason, e.tooNew.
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

// count adds a command to the statistics of the node whose client has sent the script.
func (e *Engine) count(cmd *cache.Command, outcome Outcome) {
	e.audit(cmd, outcome)
	if e.store.Count != nil && e.marks&cache.Unheard == 0 {
		e.store.Count(e.number, cmd, outcome)
	}
}

// check returns the error for a command that the script must not run whatever its keys are, or "". The checks are in Redis's order.
func (e *Engine) check(cmd *cache.Command, args [][]byte) (fault string) {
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

// denies reports whether the user may not run a command, and why.
func (e *Engine) denies(cmd *cache.Command, args [][]byte) (d Denial, refused bool) {
	if e.guard.rights == nil {
		return d, false
	}
	checked := len(args)
	if cmd.Flags&cache.PubSub == 0 && !e.call.Below(discountLevel) { // the rules are not compared with values
		keys, _ := cmd.CountKeys(args)
		checked = min(checked, 1+max(keys, 0))
	}
	e.spend(len(e.conditions.Rules) * checked / 4)
	return e.guard.rights.Refuses(e.db, cmd, args)
}

// checkCommand is redis.acl_check_cmd. It reports whether the user may run a command.
func (e *Engine) checkCommand(t *lua.Thread, a lua.Arguments) error {
	if fault := e.readArguments(a.Values); fault != "" {
		return e.raise(t, fault, true)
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

// do runs a command that check has allowed. It returns an error if the command must not run with its keys, or if there is no memory for it.
func (e *Engine) do(cmd *cache.Command, args [][]byte) (fault string) {
	if e.scout != nil {
		e.scoutCommand(cmd, args)
		return ""
	}
	if e.trial != nil {
		return e.trial.do(cmd, args)
	}
	return e.perform(cmd, args)
}

// perform is do on the keys of the engine's space.
func (e *Engine) perform(cmd *cache.Command, args [][]byte) (fault string) {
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
	c, fault := e.newCall(cmd, args)
	if fault == "" && cmd.Flags&cache.Write != 0 {
		fault = e.admitWrite(c)
	} else if fault == "" && e.guard.origins != nil {
		fault = e.checkLoaded(c)
	}
	if fault != "" {
		return fault
	}
	e.trace(cmd, args)
	if e.invocation != nil && e.invocation.Tracks && cmd.Flags&cache.ReadOnly != 0 {
		c.Marks, e.hasRead = c.Marks|cache.Remembers, true
	}
	switch {
	case e.legacy:
		e.runLegacy(c)
	case treatment.steady != nil && (e.logged || e.bounded && listsAllKeys(cmd) && len(e.call.Keys) > 0):
		treatment.steady(e, c)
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

// newCall returns the call of a command. It returns an error if a key is elsewhere, or a cluster does not allow the command.
func (e *Engine) newCall(cmd *cache.Command, args [][]byte) (c *cache.Call, fault string) {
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
	*c = cache.Call{} // this is faster than one literal, which is created elsewhere and copied
	c.Cmd, c.Args, c.Keys, c.Reply = cmd, args, e.keys, &e.reply
	c.DB, c.Now, c.Seed, c.Client = e.db, e.call.Now, e.call.Seed, e.call.Client
	if e.call.Below(distinctLevel) {
		c.Seed += e.calls
	} else {
		c.Step = uint32(e.calls)
	}
	c.Marks, c.Level, c.Verdict, c.Logged = e.marks, e.call.Level, e.call.Verdict, e.call.Logged
	if e.bounded {
		if fault := e.checkBounds(c); fault != "" {
			return nil, "ERR " + fault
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

// admitWrite returns the error for a write that must not run. Otherwise nothing but its budget ends the script from now on.
func (e *Engine) admitWrite(c *cache.Call) (fault string) {
	if e.guard.origins != nil {
		if fault = e.checkOrigins(c); fault != "" {
			return fault
		}
	}
	if e.needsRoom && c.Cmd.Flags&cache.DenyOOM != 0 && e.full(c) {
		return cache.ErrMemory
	}
	if e.growth.Refuses(c) && !e.passesCeiling() { // only in an entry of level 9
		return errCeiling
	}
	e.needsRoom = false
	if !e.writes {
		e.writes = true
		if e.long.call != nil {
			e.state.Check() // either it ends here, or no later kill is accepted
		}
	}
	return ""
}

// full reports whether there is no memory for a call. With a log the leader has decided this, so that all replicas agree.
func (e *Engine) full(c *cache.Call) bool {
	if e.logged {
		return e.call.Full
	}
	c.Marks &^= cache.Unlimited
	verdict := e.space.Judge(c)
	c.Marks |= cache.Unlimited
	return verdict == cache.NoMemory
}

// runOnKeys runs a call on the keys that the script may see, and counts its work.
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

// key returns a key. The call of the script has most of them already.
func (e *Engine) key(name []byte) cache.Key {
	for i := range min(len(e.call.Keys), 4) {
		if k := &e.call.Keys[i]; len(k.Bytes) == len(name) && unsafe.SliceData(k.Bytes) == unsafe.SliceData(name) {
			return *k
		}
	}
	return e.space.Layout().Key(name)
}

// replyBytes returns the reply of a command in one piece.
func (e *Engine) replyBytes() []byte {
	if !e.reply.HasParts() {
		return e.reply.Buf
	}
	e.flat = e.reply.AppendTo(slices.Grow(e.flat[:0], e.reply.Len()))
	if resp.Kind(e.flat[0]) != resp.KindError { // or else a long reply would be in memory three times
		e.reply.Recycle()
	}
	return e.flat
}

// appendArgument appends a number as an argument of a command, with the fewest digits that read back as the number. With legacy set it
// has 17 digits, as in Redis 7.0.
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
