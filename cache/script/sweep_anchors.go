package script

import (
	"bytes"
	"strconv"

	"duva/cache"
	"duva/resp"
)

// This file has the shard's side of the requests that a SingleSweep sends. The prefix of a request's anchor (the key
// that routes it; see anchor.go) says what the script may do. A client that forges such an anchor only gains the
// ability to scan one shard, with its usual permissions.

// singleSweepLevel is the first feature level at which these anchors have an effect.
const singleSweepLevel = 11

// Anchor prefixes. Each is followed by a hash tag.
const (
	askAnchor   = "\x7fask"   // the script may scan; the reply is the end of the shard's slot range, then the result
	writeAnchor = "\x7fwrite" // permits no scans, so it also works at level 10
	slotAnchor  = "\x7fslot"  // the script may run the scans whose digests follow the tag
)

const errUnlisted = "The keys of other shards have not been listed for this command, because the script took another " +
	"course than in its trial: send the command outside of the script"

// keyQuery holds the arguments of a scan that determine which keys match.
type keyQuery struct {
	db      int
	pattern string
	kind    string // "=" plus the TYPE option, or "" if there is none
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

// digest identifies the query in a log entry.
func (q keyQuery) digest() string {
	return Digest(resp.AppendCommandString(nil, strconv.Itoa(q.db), q.pattern, q.kind))
}

// anchoredBy reports whether the running script's anchor has the given prefix, and prefixes are in effect.
func (e *Engine) anchoredBy(prefix string) bool {
	return e.conditions.anchored && e.bounded && !e.call.Below(singleSweepLevel) &&
		bytes.HasPrefix(e.call.Keys[0].Bytes, []byte(prefix))
}

// beginRequest applies the rules for the anchor's prefix before an anchored script runs.
func (e *Engine) beginRequest() {
	switch {
	case e.anchoredBy(askAnchor):
		e.call.Reply.Array(2)
		e.call.Reply.Int(int64(e.space.Layout().EndSlot(int(e.call.Keys[0].Shard))))
		e.mayStray = false
	case e.anchoredBy(sweepAnchor) && e.splitSinceTrial():
		e.sweep.errText = errSweepSplit // makes every command in the script fail
	case e.anchoredBy(writeAnchor), e.anchoredBy(slotAnchor):
		e.mayStray = false
	}
}

// splitSinceTrial reports whether the shard has split since the sweep's dry run. If the anchor records where the
// shard's slot range ended then (see SingleSweep.Pin), a different end means a split.
func (e *Engine) splitSinceTrial() bool {
	anchor := e.call.Keys[0]
	_, digits, _ := bytes.Cut(anchor.Bytes, []byte("}"))
	end, pinned := resp.ParseInt(digits)
	return pinned && int(end) != e.space.Layout().EndSlot(int(anchor.Shard))
}

// mayScanShard reports whether c is a scan that may cover just this shard, because a sweep handles the others.
func (e *Engine) mayScanShard(c *cache.Call) bool {
	switch {
	case !isScan(c.Cmd):
		return false
	case e.anchoredBy(slotAnchor):
		return bytes.Contains(e.call.Keys[0].Bytes, []byte(scanQuery(c.DB, c.Cmd, c.Args).digest()))
	}
	return e.sweeps() || e.anchoredBy(askAnchor)
}
