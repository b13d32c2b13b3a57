package script

import (
	"bytes"
	"strconv"

	"duva/cache"
	"duva/resp"
)

// This file has the rules by which a shard runs the requests of a SingleSweep. A client that makes up their anchors
// gains only the scans of one shard, with its usual rights.

// singleSweepLevel is the first level on which these anchors have an effect.
const singleSweepLevel = 11

// The anchors begin with these words, and a hash tag follows.
const (
	askAnchor   = "\x7fask"   // the script may scan; the reply has the slot behind the shard, and then the result
	writeAnchor = "\x7fwrite" // the script has the same effect as with any anchor, so also on level 10
	slotAnchor  = "\x7fslot"  // the script may scan for the queries whose digests follow the tag
)

const errUnlisted = "The keys of other shards have not been listed for this command, because the script took another " +
	"course than in its trial: send the command outside of the script"

// keyQuery has the arguments of a scan that select its keys.
type keyQuery struct {
	db      int
	pattern string
	kind    string // "=" and the option TYPE; "": it has none
}

func scanQuery(db int, cmd *cache.Command, args [][]byte) keyQuery {
	q := keyQuery{db: db, pattern: string(patternOf(cmd, args))}
	for i := 2; i+1 < len(args); i += 2 {
		if cache.Is(args[i], "type") {
			q.kind = "=" + string(args[i+1])
		}
	}
	return q
}

// digest returns the name of the query in a log.
func (q keyQuery) digest() string {
	return Digest(resp.AppendCommandString(nil, strconv.Itoa(q.db), q.pattern, q.kind))
}

// anchoredBy reports whether the running script has one of these anchors.
func (e *Engine) anchoredBy(word string) bool {
	return e.conditions.anchored && e.bounded && !e.call.Below(singleSweepLevel) &&
		bytes.HasPrefix(e.call.Keys[0].Bytes, []byte(word))
}

// beginRequest precedes a script with an anchor.
func (e *Engine) beginRequest() {
	switch {
	case e.anchoredBy(askAnchor):
		e.call.Reply.Array(2)
		e.call.Reply.Int(int64(e.space.Layout().EndSlot(int(e.call.Keys[0].Shard))))
		e.mayStray = false
	case e.anchoredBy(sweepAnchor) && e.splitSinceTrial():
		e.sweep.fault = errSweepSplit // so all commands of the script fail
	case e.anchoredBy(writeAnchor), e.anchoredBy(slotAnchor):
		e.mayStray = false
	}
}

// splitSinceTrial reports whether the anchor names another end of its shard than the present one: see SingleSweep.Pin.
func (e *Engine) splitSinceTrial() bool {
	anchor := e.call.Keys[0]
	_, digits, _ := bytes.Cut(anchor.Bytes, []byte("}"))
	end, pinned := resp.ParseInt(digits)
	return pinned && int(end) != e.space.Layout().EndSlot(int(anchor.Shard))
}

// mayScanShard reports whether a call is a scan for which a sweep takes care of the other shards.
func (e *Engine) mayScanShard(c *cache.Call) bool {
	switch {
	case !isScan(c.Cmd):
		return false
	case e.anchoredBy(slotAnchor):
		return bytes.Contains(e.call.Keys[0].Bytes, []byte(scanQuery(c.DB, c.Cmd, c.Args).digest()))
	}
	return e.sweeps() || e.anchoredBy(askAnchor)
}
