package script

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"

	"duva/cache"
	"duva/cache/script/lua"
	"duva/resp"
)

// A sweep is a script call without KEYS that scans for keys, typically to delete them. At level 10, a sharded cluster
// runs it once per shard; for later levels, see sweep_single.go. Each per-shard run, or part, is routed by an added key
// called its anchor (see anchor.go), which starts with sweepAnchor:
//
//	EVAL text 0 page:*   ->   EVAL \x7ftext 1 \x7fsweep{3560} page:*, ...
//
// This file has the rules for one part. A part replies with a report of what the script did, followed by the script's
// result. A Sweep merges these into the client's reply.

// sweepLevel is the first feature level with sweeps.
const sweepLevel = 10

const sweepAnchor = "\x7fsweep"

// maxSweepPatterns limits how many distinct patterns a part may scan for. Scanning for another one fails.
const maxSweepPatterns = 256

const (
	errSweep         = "ERR a script that scans without KEYS runs once in each shard, so "
	errSweepWrites   = errSweep + "it can only delete and set TTLs: send other commands outside of the script"
	errSweepCursor   = errSweep + "it must continue each SCAN until its cursor is 0, before it begins another or ends"
	errSweepPatterns = errSweep + "it must scan for the same patterns in each, and for at most 256"
	errSweepReplies  = errSweep + "it must return a number or a list if its replies differ between them"
)

// repeatableWrites are the only writes that a part may make. They are safe to run twice, which matters because two
// masters can sweep the same shard after a leader change.
var repeatableWrites = []string{
	"del", "unlink", "getdel", "delex", "delifeq", "hdel", "hgetdel", "srem", "xdel",
	"zrem", "zremrangebyscore", "zremrangebylex",
	"expire", "pexpire", "expireat", "pexpireat", "persist", "getex",
	"hexpire", "hpexpire", "hexpireat", "hpexpireat", "hpersist", "hgetex",
}

// sweepPart records what a script has done in one part of a sweep.
type sweepPart struct {
	// forecast is set in a cluster that has not split yet. The rules then refuse nothing, and only predict whether a
	// split would break the script.
	forecast bool
	blank    []byte // for a forecast, the string that the script returns if its scans find nothing

	// single is the cluster's layout if the forecast is for a SingleSweep, and nil otherwise. A split breaks such a
	// script only if needsSlot is set, and the script either uses keys outside the home shard or breaks a rule.
	single    *cache.Layout
	needsSlot bool // the script ran a command that can't be split across shards; see func needsSlot
	spread    bool // the script found or used a key outside the home shard

	patterns [][]byte // the patterns scanned so far
	cursor   string   // the cursor of the unfinished scan, or "" if there is none
	found    bool     // a scan has returned a key
	used     bool     // the script tried to use a key
	wrote    bool
	skipped  int64  // keys returned by scans, minus keys that the script tried to write
	errText  string // the first rule violation; redis.pcall cannot hide it
}

// A report is an array that holds sweepAnchor, followed by these fields.
const (
	reportEnd      = 1 + iota // the shard's end slot (exclusive); it may have split since the part was planned
	reportPatterns            // digest of the scanned patterns
	reportFound
	reportUsed
	reportWrote
	reportComplete // the script finished its scans and broke no rule
	reportResult
	reportLength
)

// beginSweep determines whether the script that is about to run is part of a sweep.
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

// doSweeping wraps Engine.do for a script that has a sweepPart.
func (e *Engine) doSweeping(cmd *cache.Command, args [][]byte) (errText string) {
	p := e.sweep
	p.errText = cmp.Or(p.errText, p.admit(cmd, args))
	if p.errText != "" && !p.forecast {
		return p.errText
	}
	errText = e.do(cmd, args)
	if errText == "ERR "+errNotLocal || errText == "ERR "+errSomeKeys {
		p.errText = errText
	}
	p.wrote = p.wrote || errText == "" && cmd.Flags&cache.Write != 0
	return errText
}

// admit records a command, and returns an error if it breaks a sweep rule.
func (p *sweepPart) admit(cmd *cache.Command, args [][]byte) (errText string) {
	if p.single != nil {
		p.needsSlot = p.needsSlot || needsSlot(cmd, args)
		return ""
	}
	publishes := isPublish(cmd)
	if keys, _ := cmd.CountKeys(args); keys > 0 && !publishes {
		p.used = true
		if cmd.Flags&cache.Write != 0 {
			p.skipped -= int64(keys)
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

// noteKey records a key that the script found or used while forecasting a SingleSweep.
func (p *sweepPart) noteKey(key []byte) {
	p.spread = p.spread || !p.single.HasHome() || p.single.Spreads(key)
}

// noteScan records the reply to KEYS or SCAN.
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
	p.skipped += keys
}

// endSweep appends a part's report, except for the result. It returns an error to send instead of the result, or "".
// For a forecast, it appends nothing, and calls Engine.stray if a split could break the script. failed is true if the
// script ended with an error.
func (e *Engine) endSweep(results []lua.Value, failed bool) (errText string) {
	p, out := e.sweep, e.call.Reply
	if p.cursor != "" && !failed {
		p.errText = cmp.Or(p.errText, errSweepCursor)
	}
	if p.single != nil {
		// errText includes an unfinished scan, whose cursor would be useless once the SingleSweep has ended.
		if e.mayStray && p.needsSlot && (p.spread || p.errText != "") {
			e.stray()
		}
		return ""
	}
	if p.forecast {
		// A script that skips some keys may be choosing them by comparing or counting, which won't work across shards.
		if e.mayStray && (p.errText != "" || p.skipped > 0 || p.textDependsOnKeys(results)) {
			e.stray()
		}
		return ""
	}
	if p.errText != "" && p.used {
		e.noteMissedKeys(true)
	}
	out.Array(reportLength)
	out.BulkString(sweepAnchor)
	out.Int(int64(e.space.Layout().EndSlot(int(e.call.Keys[0].Shard))))
	out.BulkString(Digest(resp.AppendCommand(nil, p.patterns...)))
	for _, flag := range []bool{p.found, p.used, p.wrote, p.errText == "" && p.cursor == ""} {
		out.BulkString(strconv.FormatBool(flag))
	}
	return p.errText
}

// textDependsOnKeys reports whether the script returned a string that differs from its result for an empty keyspace.
// Such strings from several shards could not be merged.
func (p *sweepPart) textDependsOnKeys(results []lua.Value) bool {
	if len(results) == 0 {
		return false
	}
	text, isText := results[0].Text()
	return isText && text != string(p.blank)
}

// straysOrScans is like Engine.strays, but tolerates scans in a call without KEYS that would still work after a split.
func (e *Engine) straysOrScans(c *cache.Call) bool {
	undecided := e.sweep == nil && e.tagged == nil
	if undecided && len(e.keyNames) == 0 && isScan(c.Cmd) && !e.call.Below(sweepLevel) {
		plan := e.store.scout(e.script, e.arguments, e.call.Now*1000, 2)
		e.tagged = plan.Pattern
		switch {
		case e.tagged != nil, e.bounded:
		case plan.Scans && e.logged && !e.call.Below(singleSweepLevel): // only a logged call knows the cluster's level
			e.sweep = &sweepPart{forecast: true, single: e.space.Layout(), needsSlot: plan.publishes}
		case plan.Sweep != nil:
			e.sweep = &sweepPart{forecast: true, blank: plan.Sweep.blank.Text}
			e.sweep.errText = e.sweep.admit(c.Cmd, c.Args)
		}
	}
	switch {
	case e.sweep == nil && e.tagged == nil:
		return e.strays(c)
	case isScan(c.Cmd):
		return e.tagged != nil && !e.inTaggedSlot(patternOf(c.Cmd, c.Args))
	case c.Cmd.Has(cache.AllKeys | cache.QueriesLabels), c.Cmd.Scope == cache.ScopePatterns:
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

// scansFor reports whether key is in the slot of Engine.tagged or, if that is nil, matches a pattern that the script
// has scanned for.
func (e *Engine) scansFor(key []byte) bool {
	if layout := e.space.Layout(); e.tagged != nil {
		return layout.Slot(key) == layout.Slot(e.tagged)
	}
	return slices.ContainsFunc(e.sweep.patterns, func(pattern []byte) bool { return cache.Match(pattern, key, false) })
}
