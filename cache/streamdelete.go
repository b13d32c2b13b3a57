package cache

import "duva/cache/stream"

// Streams: the commands that delete entries with regard to the groups that refer to them.

const (
	errIDCount    = "ERR Number of IDs must be a positive integer"
	errTooFewIDs  = "ERR The `numids` parameter must match the number of arguments"
	errMissingIDs = "ERR IDS option is required"
)

// The replies of XDELEX and XACKDEL for an id.
const (
	entryMissing = -1
	entryDeleted = 1
	entryNeeded  = 2
)

// referencesOf reads one of the options KEEPREF, DELREF and ACKED.
func referencesOf(arg []byte) (how stream.References, ok bool) {
	switch {
	case Is(arg, "delref"):
		return stream.DeleteReferences, true
	case Is(arg, "acked"):
		return stream.OnlyAcknowledged, true
	}
	return stream.KeepReferences, Is(arg, "keepref")
}

// parseDeletion reads the options of XDELEX or XACKDEL. If they are invalid, it appends the error to the reply.
func parseDeletion(c *Call, args [][]byte) (how stream.References, ids [][]byte, ok bool) {
	fail := func(text string) (stream.References, [][]byte, bool) {
		c.Reply.Error(text)
		return how, nil, false
	}
	for chosen := false; len(args) > 0; {
		if option, is := referencesOf(args[0]); is && !chosen {
			how, chosen, args = option, true, args[1:]
			continue
		}
		if len(args) == 1 || !Is(args[0], "ids") {
			return fail(ErrSyntax)
		}
		n, ok := ParseInt(args[1])
		switch {
		case !ok || n < 1:
			return fail(errIDCount)
		case n > int64(len(args)-2):
			return fail(errTooFewIDs)
		}
		ids, args = args[2:2+n], args[2+n:]
	}
	if ids == nil {
		return fail(errMissingIDs)
	}
	return how, ids, true
}

// appendMissing replies that none of n entries exists.
func appendMissing(c *Call, n int) {
	c.Reply.Array(n)
	for range n {
		c.Reply.Int(entryMissing)
	}
}

// deletion counts the effects of XDELEX or XACKDEL.
type deletion struct {
	how              stream.References
	deleted, changes int // changes are those of groups only
}

// discard deletes an entry if the groups allow it.
func (d *deletion) discard(s *Space, c *Call, o *openedStream, id stream.ID) stream.Outcome {
	if d.how != stream.KeepReferences {
		s.examined(c, int(o.Groups)*keyWork)
	}
	s.examined(c, nodeWork)
	outcome := o.Discard(id, d.how)
	switch outcome {
	case stream.Deleted:
		d.deleted++
	case stream.Forgotten:
		d.changes++
	}
	return outcome
}

// close stores the stream if it has changed. Clients learn only of entries that were deleted.
func (d *deletion) close(s *Space, c *Call, o *openedStream) {
	if o.event, o.quiet = "xdel", d.deleted == 0; o.quiet {
		o.event = noEvent
	}
	if n := d.deleted + d.changes; n > 0 {
		s.closeStream(c, &c.Keys[0], o, n)
	}
}

func runXDelEx(s *Space, c *Call) {
	o, ok := s.openStream(c, &c.Keys[0])
	if !ok {
		return
	}
	how, args, ok := parseDeletion(c, c.Args[2:])
	if !ok {
		return
	}
	if !o.exists() {
		appendMissing(c, len(args))
		return
	}
	var few [8]stream.ID
	ids, ok := parseIDs(c, few[:0], args)
	if !ok {
		return
	}
	d := deletion{how: how}
	c.Reply.Array(len(ids))
	for _, id := range ids {
		switch d.discard(s, c, o, id) {
		case stream.Deleted:
			c.Reply.Int(entryDeleted)
		case stream.Needed:
			c.Reply.Int(entryNeeded)
		default:
			c.Reply.Int(entryMissing)
		}
	}
	d.close(s, c, o)
}

func runXAckDel(s *Space, c *Call) {
	var g openedGroup
	found, ok := s.openGroup(c, &c.Keys[0], c.Args[2], &g)
	if !ok {
		return
	}
	how, args, ok := parseDeletion(c, c.Args[3:])
	if !ok {
		return
	}
	if !found {
		appendMissing(c, len(args))
		return
	}
	var few [8]stream.ID
	ids, ok := parseIDs(c, few[:0], args)
	if !ok {
		return
	}
	d := deletion{how: how}
	c.Reply.Array(len(ids))
	for _, id := range ids {
		if !g.Acknowledge(g.group, id) {
			c.Reply.Int(entryMissing)
			continue
		}
		if d.changes++; d.discard(s, c, g.openedStream, id) == stream.Needed {
			c.Reply.Int(entryNeeded)
		} else {
			c.Reply.Int(entryDeleted) // also if the entry was pending only
		}
	}
	d.close(s, c, g.openedStream)
}
