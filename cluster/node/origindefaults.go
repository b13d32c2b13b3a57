package node

import (
	"bytes"
	"fmt"
	"slices"

	"duva/cache"
	"duva/cluster/node/internal/commit"
	"duva/cluster/origin"
)

// A new row gets the defaults of its table only when the origin has stored it. With write behind, a command that
// computes with a field which the row lacks so far waits for that. It cannot wait while the origin fails, or within the
// transaction that creates the row. It is refused then if the column has a preset, and otherwise the field is missing.

// presetOrigin is an origin that knows the defaults of its table.
type presetOrigin interface {
	// HasPreset reports whether a column may have another default than 0 or NULL.
	HasPreset(column []byte) bool
}

// rowOrigin returns the origin of a call that computes with a field of a row and writes it, or nil.
func (n *Node) rowOrigin(c *cache.Call) *originActor {
	name := c.Cmd.Name
	if name != "hincrby" && name != "hincrbyfloat" && name != "hsetnx" || c.DB != 0 || len(c.Keys) == 0 {
		return nil
	}
	number := n.fetchesOf(&c.Keys[0]).table.Line(c.Keys[0].Bytes)
	if number < 0 {
		return nil
	}
	o := n.origins[number]
	if !o.line.Writes() || o.line.Table == "" || o.line.As != "hash" {
		return nil
	}
	return o
}

func (a *originActor) hasPreset(column []byte) bool {
	table, known := a.port.(presetOrigin)
	return known && table.HasPreset(column)
}

// lacksDefault is lacks for the default of a field. The key of the call is loaded.
func (f *flights) lacksDefault(r *request, c *cache.Call, now cache.Millis) (next cache.Absence, fault string) {
	o := f.node.rowOrigin(c)
	if o == nil || !o.line.Behind || r.client == nil {
		return cache.Unknown, ""
	}
	k := &c.Keys[0]
	l := f.node.fetchesOf(k)
	if creator := l.writing.keys[k.Hash].creator; creator != nil && !creator.ended {
		return l.Missing(k, now) // waits for the entry
	}
	if r.batch.Whole {
		fault = o.refusesInTxn(r.batch.First, c, now < l.lasts(k, now))
	}
	switch b := f.node.backlogWithout(c); {
	case fault != "":
		return cache.Failed, fault
	case b == nil:
	case f.node.mayAwait(b, r):
		f.holding = true
		return cache.Awaited, ""
	case o.hasPreset(c.Args[2]):
		return cache.Failed, fmt.Sprintf("ORIGIN %s is down: the command needs the default of the column %.100q, "+
			"but the row is not stored yet; try again later", o.line.Pattern, c.Args[2])
	}
	return cache.Unknown, ""
}

// backlogWithout returns the backlog whose newest write of a call's key lacks the field of the call, or nil.
func (n *Node) backlogWithout(c *cache.Call) *backlog {
	b := n.owing(&c.Keys[0])
	if b == nil || b.to == nil {
		return nil
	}
	u := b.Newest(c.Keys[0].Bytes)
	if u.Fields == nil && !u.Emptied() || u.HasField(c.Args[2]) {
		return nil
	}
	return b
}

// mayAwait reports whether a request may wait for a backlog: while the origin works, and for its timeout at most.
func (n *Node) mayAwait(b *backlog, r *request) bool {
	since := b.Oldest()
	if r.batch.Waits > 0 && r.batch.Stall != nil {
		since = min(since, r.batch.Stall.Since)
	}
	return b.failure == nil && !r.blocks() && n.now()-since < b.to.line.Timeout.Milliseconds()
}

// holdForDefault is Park for a request that lacksDefault has stopped.
func (f *flights) holdForDefault(r *commit.Request) {
	f.Forget()
	f.node.stall(r.Batch)
	f.node.hold(f.log, r)
}

// awaitsRow reports whether such a request has to wait further.
func (n *Node) awaitsRow(s *logState, r *request) bool {
	if r.batch.Waits == 0 || !s.Leads() {
		return false
	}
	for c := r.batch.First; c != nil; c = c.Next {
		if n.rowOrigin(c) == nil {
			continue
		}
		if b := n.backlogWithout(c); b != nil && n.mayAwait(b, r) {
			return true
		}
	}
	return false
}

// presetRefusal is refusesInTxn for all calls of a unit that writes through. Its keys are loaded.
func (l *fetches) presetRefusal(u *unit, out *outlet) (fault string) {
	u.each(func(c *cache.Call) {
		if o := l.actor.node.rowOrigin(c); o != nil && fault == "" {
			k := &c.Keys[0]
			fault = o.refusesInTxn(u.first, c, out.Has(k.Bytes) || u.space.Exists(0, k, c.Now))
		}
	})
	return fault
}

// refusesInTxn returns an error if the transaction that begins with first creates a row, and c needs a preset of it.
// exists says whether the row exists before the transaction.
func (a *originActor) refusesInTxn(first, c *cache.Call, exists bool) (fault string) {
	field, lacks := c.Args[2], false
	if !a.hasPreset(field) {
		return ""
	}
	same := func(k cache.Key) bool { return k.Hash == c.Keys[0].Hash }
	for before := first; before != c; before = before.Next {
		switch at := slices.IndexFunc(before.Keys, same); {
		case at < 0 || !before.InZero(at) || !before.Alters(at):
		case deletesKeys(before):
			exists, lacks = false, false
		case before.Cmd.Group == "hash":
			exists, lacks = true, (lacks || !exists) && !namesField(before, field)
		}
	}
	if !lacks {
		return ""
	}
	return fmt.Sprintf("ORIGIN refused: the column %.100q gets its default only after the transaction that creates "+
		"the row; set the field there, or change it after EXEC", field)
}

// namesField reports whether a command sets or deletes a field.
func namesField(c *cache.Call, field []byte) bool {
	fields, _ := origin.FieldsOf(c.Cmd.Name, c.Args)
	return slices.ContainsFunc(fields, func(name []byte) bool { return bytes.Equal(name, field) })
}
