package script

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"

	"duva/cache"
	"duva/cache/lua"
	"duva/resp"
)

// A sweep is a call without KEYS that scans for keys and deletes them. On level 10, a sharded cluster runs it once in
// each shard; for later levels see sweep_single.go. Each such part is an ordinary call with an anchor, whose name
// begins with sweepAnchor:
//
//	EVAL text 0 page:*   ->   EVAL \x7ftext 1 \x7fsweep{3560} page:*, ...
//
// This file has the rules for one part. Its reply has the script's result behind a report of what the script has done,
// from which a Sweep makes the reply to the whole call.

// sweepLevel is the first level with sweeps.
const sweepLevel = 10

const sweepAnchor = "\x7fsweep"

// maxSweepPatterns limits the different patterns that a part scans for. The scan for a further one fails.
const maxSweepPatterns = 256

const (
	errSweep         = "ERR a script that scans without KEYS runs once in each shard, so "
	errSweepWrites   = errSweep + "it can only delete and set TTLs: send other commands outside of the script"
	errSweepCursor   = errSweep + "it must continue each SCAN until its cursor is 0, before it begins another or ends"
	errSweepPatterns = errSweep + "it must scan for the same patterns in each, and for at most 256"
	errSweepReplies  = errSweep + "it must return a number or a list if its replies differ between them"
)

// repeatableWrites do no harm if they run twice. After a change of leaders, two masters sweep the same shard.
var repeatableWrites = []string{
	"del", "unlink", "getdel", "delex", "delifeq", "hdel", "hgetdel", "srem", "xdel",
	"zrem", "zremrangebyscore", "zremrangebylex",
	"expire", "pexpire", "expireat", "pexpireat", "persist", "getex",
	"hexpire", "hpexpire", "hexpireat", "hpexpireat", "hpersist", "hgetex",
}

// sweepPart has what a script has done in a part of a sweep.
type sweepPart struct {
	// forecast is set in a cluster that has yet to split. The rules then only decide whether a split would break the
	// script, and refuse nothing.
	forecast bool
	blank    []byte // for a forecast: the text of Sweep.blank

	// single is set if the forecast is for a SingleSweep, which fails only if both of the flags below are set.
	single    *cache.Layout
	needsSlot bool // see the function
	spread    bool // it has found or used a key outside the home

	patterns [][]byte // for which it has scanned
	cursor   string   // with which it has to continue its scan; "": none is unfinished
	found    bool     // a scan has returned a key
	used     bool     // it has tried to use a key
	wrote    bool
	spared   int64  // the keys that its scans have returned, less those that it has tried to write
	fault    string // the first rule that it has broken; redis.pcall does not hide it
}

// A report is a list of sweepAnchor and these fields.
const (
	reportEnd      = 1 + iota // the slot behind the shard, which may have split since the part was planned
	reportPatterns            // a digest of them
	reportFound
	reportUsed
	reportWrote
	reportComplete // the script has finished its scans, and has kept the rules
	reportResult
	reportLength
)

// beginSweep notes whether the script that begins is a part of a sweep.
func (e *Engine) beginSweep() {
	e.sweep, e.tagged = nil, nil
	if !e.bounded || !e.conditions.anchored || e.call.Below(sweepLevel) {
		return
	}
	if bytes.HasPrefix(e.call.Keys[0].Bytes, []byte(sweepAnchor)) {
		e.sweep = new(sweepPart)
	}
	e.beginRequest()
}

// sweeps reports whether the script runs as a part of a sweep.
func (e *Engine) sweeps() bool { return e.sweep != nil && !e.sweep.forecast }

// doSweeping is Engine.do for a script that has a sweepPart.
func (e *Engine) doSweeping(cmd *cache.Command, args [][]byte) (fault string) {
	p := e.sweep
	p.fault = cmp.Or(p.fault, p.admit(cmd, args))
	if p.fault != "" && !p.forecast {
		return p.fault
	}
	fault = e.do(cmd, args)
	if fault == "ERR "+errNotLocal || fault == "ERR "+errSomeKeys {
		p.fault = fault
	}
	p.wrote = p.wrote || fault == "" && cmd.Flags&cache.Write != 0
	return fault
}

// admit notes a command, and returns the error if it breaks a rule.
func (p *sweepPart) admit(cmd *cache.Command, args [][]byte) (fault string) {
	if p.single != nil {
		p.needsSlot = p.needsSlot || needsSlot(cmd, args)
		return ""
	}
	publishes := isPublish(cmd)
	if keys, _ := cmd.CountKeys(args); keys > 0 && !publishes {
		p.used = true
		if cmd.Flags&cache.Write != 0 {
			p.spared -= int64(keys)
		}
	}
	if publishes || cmd.Flags&cache.Write != 0 && !slices.Contains(repeatableWrites, cmd.Name) {
		return errSweepWrites
	}
	if !isScan(cmd) {
		return ""
	}
	if cursorOf(cmd, args) != cmp.Or(p.cursor, "0") {
		return errSweepCursor
	}
	p.cursor = cursorOf(cmd, args) // the scan stays unfinished if it fails
	pattern := patternOf(cmd, args)
	if slices.ContainsFunc(p.patterns, func(known []byte) bool { return bytes.Equal(known, pattern) }) {
		return ""
	}
	if len(p.patterns) == maxSweepPatterns {
		return errSweepPatterns
	}
	p.patterns = append(p.patterns, bytes.Clone(pattern))
	return ""
}

func isPublish(cmd *cache.Command) bool {
	return cmd.Flags&cache.PubSub != 0 && cmd.Flags&cache.MayReplicate != 0
}

// noteKey takes a key that the script of a forecast for a SingleSweep has found or used.
func (p *sweepPart) noteKey(key []byte) {
	p.spread = p.spread || !p.single.HasHome() || p.single.Spreads(key)
}

// noteScan takes the reply to KEYS or SCAN.
func (p *sweepPart) noteScan(cmd *cache.Command, reply []byte) {
	if resp.Kind(reply[0]) == resp.KindError {
		return
	}
	p.cursor = ""
	if hasCursor(cmd) {
		lines := bytes.SplitN(reply, []byte("\r\n"), 4) // two headers, the cursor, and the list of keys
		if string(lines[2]) != "0" {
			p.cursor = string(lines[2])
		}
		reply = lines[3]
	}
	if p.single != nil && !p.spread {
		found, _, _ := resp.Decode(reply)
		for _, key := range found.List {
			p.noteKey(key.Text)
		}
	}
	header, _, _ := bytes.Cut(reply, []byte("\r\n"))
	keys, _ := resp.ParseInt(header[1:])
	p.found = p.found || keys > 0
	p.spared += keys
}

// endSweep appends the report of a part up to its result. It returns the error that replaces the result, or "".
// failed reports whether the script has ended with an error.
func (e *Engine) endSweep(results []lua.Value, failed bool) (fault string) {
	p, out := e.sweep, e.call.Reply
	if p.cursor != "" && !failed {
		p.fault = cmp.Or(p.fault, errSweepCursor)
	}
	if p.single != nil {
		if e.mayStray && p.needsSlot && (p.spread || p.fault != "") { // a cursor does not outlast a SingleSweep
			e.stray()
		}
		return ""
	}
	if p.forecast {
		// A script that spares keys may choose them by comparing or counting, which a part cannot do across shards.
		if e.mayStray && (p.fault != "" || p.spared > 0 || p.textDependsOnKeys(results)) {
			e.stray()
		}
		return ""
	}
	if p.fault != "" && p.used {
		e.noteMissedKeys(true)
	}
	out.Array(reportLength)
	out.BulkString(sweepAnchor)
	out.Int(int64(e.space.Layout().EndSlot(int(e.call.Keys[0].Shard))))
	out.BulkString(Digest(resp.AppendCommand(nil, p.patterns...)))
	for _, flag := range []bool{p.found, p.used, p.wrote, p.fault == "" && p.cursor == ""} {
		out.BulkString(strconv.FormatBool(flag))
	}
	return p.fault
}

// textDependsOnKeys reports whether a script has returned another text than it does without keys. The texts of several
// shards could not be joined.
func (p *sweepPart) textDependsOnKeys(results []lua.Value) bool {
	if len(results) == 0 {
		return false
	}
	text, isText := results[0].Text()
	return isText && text != string(p.blank)
}

// straysOrScans is Engine.strays, but knows which scans of a call without KEYS still work after a split.
func (e *Engine) straysOrScans(c *cache.Call) bool {
	undecided := e.sweep == nil && e.tagged == nil
	if undecided && len(e.keyNames) == 0 && isScan(c.Cmd) && !e.call.Below(sweepLevel) {
		plan := e.store.scout(e.script, e.arguments, e.call.Now*1000, 2)
		e.tagged = plan.Pattern
		switch {
		case e.tagged != nil, e.bounded:
		case plan.Scans && e.logged && !e.call.Below(singleSweepLevel): // only an entry tells the level of the cluster
			e.sweep = &sweepPart{forecast: true, single: e.space.Layout(), needsSlot: plan.publishes}
		case plan.Sweep != nil:
			e.sweep = &sweepPart{forecast: true, blank: plan.Sweep.blank.Text}
			e.sweep.fault = e.sweep.admit(c.Cmd, c.Args)
		}
	}
	switch {
	case e.sweep == nil && e.tagged == nil:
		return e.strays(c)
	case isScan(c.Cmd):
		return e.tagged != nil && !e.inTaggedSlot(patternOf(c.Cmd, c.Args))
	case c.Cmd.Has(cache.AllKeys), c.Cmd.Scope == cache.ScopePatterns:
		return true
	case e.sweep != nil && e.sweep.single != nil:
		for i := range c.Keys {
			e.sweep.noteKey(c.Keys[i].Bytes)
		}
		return false
	}
	return slices.ContainsFunc(c.Keys, func(k cache.Key) bool { return !e.scansFor(k.Bytes) })
}

// inTaggedSlot reports whether all keys that match a pattern are in the slot of Engine.tagged.
func (e *Engine) inTaggedSlot(pattern []byte) bool {
	return leadingTag(pattern) != nil && e.scansFor(pattern)
}

// scansFor reports whether a key is among those that the scans of the script cover.
func (e *Engine) scansFor(key []byte) bool {
	if layout := e.space.Layout(); e.tagged != nil {
		return layout.Slot(key) == layout.Slot(e.tagged)
	}
	return slices.ContainsFunc(e.sweep.patterns, func(pattern []byte) bool { return cache.Match(pattern, key, false) })
}
