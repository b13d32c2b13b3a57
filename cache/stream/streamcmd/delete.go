package streamcmd

import (
	"cmp"

	"duva/cache/module"
	"duva/cache/stream"
	"duva/resp"
)

// This file implements the commands that delete entries while taking their consumer groups into account.

const (
	errIDCount    = "ERR Number of IDs must be a positive integer"
	errTooFewIDs  = "ERR The `numids` parameter must match the number of arguments"
	errMissingIDs = "ERR IDS option is required"
)

// The per-id replies of XDELEX and XACKDEL.
const (
	entryMissing = -1
	entryDeleted = 1
	entryNeeded  = 2
)

// referencesOf parses one of the options KEEPREF, DELREF and ACKED.
func referencesOf(arg []byte) (how stream.References, ok bool) {
	switch {
	case module.Is(arg, "delref"):
		return stream.DeleteReferences, true
	case module.Is(arg, "acked"):
		return stream.OnlyAcknowledged, true
	}
	return stream.KeepReferences, module.Is(arg, "keepref")
}

// cutIDs parses "IDS count id ..." at the start of args. The arguments invalid and tooFew are the error messages to
// return for an invalid count and for too few ids.
func cutIDs(args [][]byte, invalid, tooFew string) (ids, rest [][]byte, errText string) {
	switch n, ok := resp.ParseInt(args[1]); {
	case !ok || n < 1:
		return nil, nil, invalid
	case n > int64(len(args)-2):
		return nil, nil, tooFew
	default:
		return args[2 : 2+n], args[2+n:], ""
	}
}

// deletion counts the effects of XDELEX or XACKDEL.
type deletion struct {
	how              stream.References
	deleted, changes int // the number of deleted entries, and of changes to groups
}

// begin parses the options of XDELEX or XACKDEL, appends the ids to ids, and starts the reply. It returns false if the
// reply is already complete, because the arguments are invalid or the stream or group was not found.
func (d *deletion) begin(c *Call, ids []stream.ID, args [][]byte, found bool) (all []stream.ID, ok bool) {
	var named [][]byte
	errText := ""
	for chosen := false; len(args) > 0 && errText == ""; {
		if option, is := referencesOf(args[0]); is && !chosen {
			d.how, chosen, args = option, true, args[1:]
		} else if len(args) > 1 && module.Is(args[0], "ids") {
			named, args, errText = cutIDs(args, errIDCount, errTooFewIDs)
		} else {
			errText = module.ErrSyntax
		}
	}
	if errText != "" || named == nil {
		c.Reply.Error(cmp.Or(errText, errMissingIDs))
		return nil, false
	}
	if !found {
		c.Reply.Array(len(named))
		for range named {
			c.Reply.Int(entryMissing)
		}
		return nil, false
	}
	if ids, ok = parseIDs(c, ids, named); ok {
		c.Reply.Array(len(ids))
	}
	return ids, ok
}

// discard deletes an entry, unless the ACKED option is set and a group still needs the entry.
func (d *deletion) discard(c *Call, o *openedStream, id stream.ID) stream.Outcome {
	if d.how != stream.KeepReferences {
		c.Spend(int(o.Groups) * module.KeyWork)
	}
	c.Spend(module.NodeWork)
	outcome := o.Discard(id, d.how)
	c.sendDiscarded(o, id, d.how, outcome)
	switch outcome {
	case stream.Deleted:
		d.deleted++
	case stream.Forgotten:
		d.changes++
	}
	return outcome
}

// close stores the stream if it has changed. Clients are only notified if entries were deleted.
func (d *deletion) close(c *Call, o *openedStream) {
	if o.event, o.quiet = "xdel", d.deleted == 0; o.quiet {
		o.event = module.NoEvent
	}
	if n := d.deleted + d.changes; n > 0 {
		c.closeStream(o, n)
	}
}

func XDelEx(c *Call) {
	o, ok := c.openStream(0)
	if !ok {
		return
	}
	var d deletion
	var few [8]stream.ID
	ids, ok := d.begin(c, few[:0], c.Args[2:], o.exists)
	if !ok {
		return
	}
	for _, id := range ids {
		switch d.discard(c, o, id) {
		case stream.Deleted:
			c.Reply.Int(entryDeleted)
		case stream.Needed:
			c.Reply.Int(entryNeeded)
		default:
			c.Reply.Int(entryMissing)
		}
	}
	d.close(c, o)
}

func XAckDel(c *Call) {
	var g openedGroup
	found, ok := c.openGroup(0, c.Args[2], &g)
	if !ok {
		return
	}
	var d deletion
	var few [8]stream.ID
	ids, ok := d.begin(c, few[:0], c.Args[3:], found)
	if !ok {
		return
	}
	for _, id := range ids {
		if !g.Acknowledge(g.group, id) {
			c.Reply.Int(entryMissing)
			continue
		}
		c.sendAcknowledged(g.name, id)
		if d.changes++; d.discard(c, g.openedStream, id) == stream.Needed {
			c.Reply.Int(entryNeeded)
		} else {
			c.Reply.Int(entryDeleted) // even if the entry only existed in the pending list
		}
	}
	d.close(c, g.openedStream)
}
