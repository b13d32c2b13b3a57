package session

import (
	"slices"

	"duva/cache"
)

// watches says where the keys are that the client watches (WATCH). The node has the keys themselves.
type watches struct {
	owners []int  // in the order in which they were added
	shard  int    // of all keys; or several
	slot   int    // of the first key
	at     string // the address of the node that watches them for the client; "": this one; or nowhere
}

// nowhere is the value of watches.at if the leader of the keys has changed since a WATCH, so that no node can notice all changes. EXEC
// then runs nothing, as if a key had changed.
const nowhere = "nowhere"

// admitWatch completes a Node round for WATCH. Its targets are the owners of the keys.
func (s *Session) admitWatch(r *Round, c *call) {
	s.locate(r.routes, &r.keys, c.Cmd, c.Args)
	c.Keys = r.keys
	s.need(r, c.Cmd, c.Keys)
	slices.Sort(r.targets)
	if s.watches == nil {
		s.watches = &watches{shard: int(c.Keys[0].Shard), slot: s.shared.Layout.Slot(c.Args[1])}
	}
	for i := range c.Keys {
		if int(c.Keys[i].Shard) != s.watches.shard {
			s.watches.shard = several
		}
	}
	for _, o := range r.targets {
		if !slices.Contains(s.watches.owners, o) {
			s.watches.owners = append(s.watches.owners, o)
		}
	}
}

// answerWatch answers a WATCH that must not run, and reports whether it has. at is the address of the node that leads the keys; "": this
// one does.
func (s *Session) answerWatch(r *Round, cmd *cache.Command, args [][]byte, at string) bool {
	switch {
	case s.watches == nil:
		return false
	case r.routes != nil && s.watchesBeside(s.shared.Layout.Slot(args[1])):
		s.refuse(r, cmd, errWatchBeside)
		return true
	case s.watches.at == at && !s.watchesSplit(r.routes):
		s.noteSlot(s.shared.Layout.Slot(args[1]))
		return false
	}
	s.watches.at = nowhere
	c := s.addOwn(r)
	c.Cmd, c.Args = cmd, args
	r.mine.OK()
	c.To = r.mine.Mark()
	return true
}

// watchesBeside reports whether the client watches keys in another shard than that of a slot. In a cluster this is not
// possible for one transaction, because each shard has a log of its own.
func (s *Session) watchesBeside(slot int) bool {
	return s.watches != nil && (s.watches.shard == several || !covers(s.shared.Layout, s.watches.shard, slot))
}

// watchesSplit reports whether the client watches keys of a shard that has split. EXEC then runs nothing.
func (s *Session) watchesSplit(to *Routes) bool {
	return s.watches != nil && to != nil && !to.Layout.Has(s.watches.shard)
}

// Watching reports whether the client watches keys.
func (s *Session) Watching() bool { return s.watches != nil }

// unwatch ends WATCH for all keys. The node learns it from the new revision.
func (s *Session) unwatch() {
	if s.watches != nil {
		s.watches = nil
		s.revision++
	}
}

// need adds the owners of a command's keys to the targets of the round.
func (s *Session) need(r *Round, cmd *cache.Command, keys []cache.Key) {
	if cmd.Scope == cache.ScopeAll || cmd.Scope == cache.ScopeWalk {
		for o := range s.shared.Layout.Owners {
			r.need(o)
		}
	}
	for i := range keys {
		r.need(s.shared.Layout.Owner(int(keys[i].Shard)))
	}
	if len(r.targets) == 0 { // the command will return an error, which any owner can do
		r.need(0)
	}
}
