package cache

import (
	"strings"

	"duva/cache/stream"
)

// A script or transaction that is aborted between two writes may have removed a job from a queue without storing it
// anywhere. So a log entry's memory bound (see growth_limit.go) limits only net growth, which makes moving data free.
// This file counts what gets removed.

// netLevel is the first feature level at which the bound limits net growth.
const netLevel = 9

// Deleting or trimming a large container takes constant time, so its size is estimated from this many sampled elements.
const (
	deleteSamples = 64
	trimSamples   = 8

	// Most queue and rate limiter scripts trim a key. If a script's room exceeds tightRoom bytes, sampling the key to
	// credit what was trimmed isn't worth the time.
	tightRoom = 256 << 20
)

// sampledWeight estimates weight in constant time.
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

// replaces returns the key that a command such as COPY or SUNIONSTORE overwrites. For other commands it returns nil, or
// just the first key, as for MSET and LMOVE.
func (c *Call) replaces() *Key {
	switch {
	case len(c.Keys) < 2 || c.Cmd.Flags&(DenyOOM|Module) != DenyOOM:
		return nil
	case c.Alters(0):
		return &c.Keys[0]
	}
	return &c.Keys[len(c.Keys)-1]
}

// noteOld is called before a command. It records the large values that the command will delete or replace as if this
// entry had built them, so that their memory is credited back to the bound.
func (t *Tally) noteOld(s *Space, c *Call) {
	note := func(db int, k *Key) {
		if t.in(db, k) != 0 {
			return
		}
		if bytes := s.sampledWeight(db, k, c.Now, deleteSamples); bytes >= minNotedBytes {
			t.put(db, k, bytes)
			t.added -= bytes
		}
	}
	if c.Cmd.Has(Deletes) && !c.Cmd.hasPrivate(upkeep) {
		for i := range c.Keys {
			note(c.DB, &c.Keys[i])
		}
	} else if k := c.replaces(); k != nil && c.Cmd.Handler == nil && c.NeedsBound() {
		note(c.Target(), k)
	}
}

// minNotedBytes is the size of the smallest value that noteOld records, so that deleting an ordinary key doesn't
// allocate.
const minNotedBytes = 16 << 10

// beginNet is the part of begin that applies from netLevel on.
func (t *Tally) beginNet(s *Space, c *Call) {
	switch {
	case c.Marks&Joined == 0:
		// What earlier clients deleted is left for the periodic sweep to free, so this client can't use it yet.
		t.added, t.deleted = max(t.added, 0), 0
	case c.NeedsBound():
		// Free the deleted memory only when a command may need it, so that a transaction that adds nothing doesn't wait
		// for that.
		s.freeGarbage(c, t.deleted)
		t.deleted = 0
	}
	t.noteOld(s, c)
}

// takesOut reports whether the command reads and removes data from its first key, like LPOP and LMOVE.
func (c *Command) takesOut() bool { return strings.HasPrefix(c.KeyAccess, "RW access delete") }

// deletedBy estimates the size of the values that a call is about to delete. If the call has several keys, values below
// minNotedBytes are ignored.
func (s *Space) deletedBy(c *Call) (bytes int64) {
	if len(c.Keys) == 1 {
		return s.sampledWeight(c.DB, &c.Keys[0], c.Now, deleteSamples)
	}
	var t Tally // counts each key once, even if the call repeats it
	t.noteOld(s, c)
	return t.follow(c)
}

// elementsOf returns the number of elements in the call's first key.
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
