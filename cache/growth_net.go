package cache

import (
	"strings"

	"duva/cache/stream"
)

// A script or a transaction that ends between two writes may have removed a job and stored it nowhere. So the bound
// limits only its net growth, and moving data is free. This file counts what it removes.

// netLevel is the first level with these rules.
const netLevel = 9

// A large container is deleted or trimmed in constant time, so its size is taken from a sample of its elements.
const (
	deleteSamples = 64
	trimSamples   = 8

	// Most scripts of queues and rate limiters trim a key. Above this room, the sample is not worth their time.
	tightRoom = 256 << 20
)

// sampledWeight is weight in constant time.
func (s *Space) sampledWeight(db int, k *Key, now Millis, samples int) int64 {
	if db < 0 || db >= s.Layout().Databases {
		return 0
	}
	it, exists := s.findAt(db, k, now)
	if !exists {
		return 0
	}
	x, _ := it.estimate(samples)
	return int64(x.bytes + x.elements*gainPerElement)
}

// replaces returns the key that a command like COPY gives a new value, or nil.
func (c *Call) replaces() *Key {
	switch {
	case len(c.Keys) < 2 || c.Cmd.Flags&(DenyOOM|Module) != DenyOOM:
		return nil
	case c.Alters(0):
		return &c.Keys[0]
	}
	return &c.Keys[len(c.Keys)-1]
}

// noteOld precedes a command. It notes the values that the command will delete or replace as if the entry had built
// them, so that their memory returns to the bound.
func (t *Tally) noteOld(s *Space, c *Call) {
	note := func(db int, k *Key) {
		if t.in(db, k) != 0 {
			return
		}
		if bytes := s.sampledWeight(db, k, c.Now, deleteSamples); bytes >= oldFrom {
			t.put(db, k, bytes)
			t.added -= bytes
		}
	}
	if c.Cmd.Has(Deletes) && !c.Cmd.hasPrivate(upkeep) {
		for i := range c.Keys {
			note(c.DB, &c.Keys[i])
		}
	} else if k := c.replaces(); k != nil && c.Cmd.Handler == nil && c.Amplifies() {
		note(c.Target(), k)
	}
}

// oldFrom is the size of the smallest value that noteOld notes. So the deletion of a usual key allocates nothing.
const oldFrom = 16 << 10

// beginNet is the part of begin that belongs to netLevel.
func (t *Tally) beginNet(s *Space, c *Call) {
	switch {
	case c.Marks&Joined == 0:
		// The sweep frees what earlier clients have deleted, so it is no room for this one yet.
		t.added, t.deleted = max(t.added, 0), 0
	case c.Amplifies():
		// Only now must the memory be free. A transaction that adds nothing does not wait for that.
		s.freeGarbage(c, t.deleted)
		t.deleted = 0
	}
	t.noteOld(s, c)
}

// takesOut reports whether a command removes data that it returns or moves, like LPOP and LMOVE.
func (c *Command) takesOut() bool { return strings.HasPrefix(c.KeyAccess, "RW access delete") }

// deletedBy returns the size of the values that a call is about to delete.
func (s *Space) deletedBy(c *Call) (bytes int64) {
	if len(c.Keys) == 1 {
		return s.sampledWeight(c.DB, &c.Keys[0], c.Now, deleteSamples)
	}
	var t Tally // it counts a key once, however often the call names it
	t.noteOld(s, c)
	return t.follow(c)
}

// elementsOf returns the number of elements in the first key of a call.
func (s *Space) elementsOf(c *Call) int64 {
	it, exists := s.find(c, &c.Keys[0])
	if !exists || !it.hasElements() {
		return 0
	}
	v := it.container()
	if it.kind() == KindStream {
		entries, _ := stream.Open(&v, nil)
		return entries.Length
	}
	return int64(v.Len())
}
