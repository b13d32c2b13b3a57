package cache

import (
	"bytes"
	"slices"

	"duva/cache/internal/glob"
	"duva/resp"
)

// The keys that a SORT reads depend on the earlier writes in its transaction or script, which can't pause for a load.
// So those calls are first rehearsed (dry-run) on copies of their keys. That shows which keys to load, but is no
// guarantee, because a script may depend on the time, for example. The real SORT therefore fails if it needs a key that
// has an origin and is not cached, unless the rehearsal recorded that key as absent.

// Rehearsal is the result of a call's dry run on copies of its keys. It is logged ahead of the call, so that replicas
// agree.
type Rehearsal struct {
	Seed    uint64          // reused by the real call, so that it draws the same random numbers
	Origins []string        // KEYS-style patterns for the keys that have origins
	Absent  map[string]bool // keys with origins that SORT may treat as absent

	copies *copies // nil once the rehearsal has ended
}

// copies is the keyspace for a rehearsal. It copies each key from the real keyspace when a call first refers to it.
type copies struct {
	*Draft
	real    *Space
	taken   map[copiedKey]bool
	missing func(Key) // called for each key with an origin that SORT reads and that is not cached
}

type copiedKey struct {
	db   int
	hash uint64
}

// Supply attaches the Rehearsal to a call, such as one of a script's commands. During the rehearsal, it also copies the
// call's keys.
func (r *Rehearsal) Supply(c *Call) {
	c.Rehearsal = r
	if r.copies == nil || c.Cmd.Handler != nil { // a script's keys are copied as its commands use them
		return
	}
	for i := range c.Keys {
		r.copies.take(c.DB, &c.Keys[i], c.Now)
		r.copies.take(c.Target(), &c.Keys[i], c.Now)
	}
}

func (p *copies) take(db int, k *Key, now Millis) {
	name := copiedKey{db, k.Hash}
	if !p.taken[name] && db >= 0 && db < p.real.layout.Databases && p.real.Has(k) {
		p.taken[name] = true
		p.takeIn(db, p.real, k, now)
	}
}

// holder returns the keyspace in which SORT should look up a key from a pattern. Such keys are not copied.
func (s *Space) holder(c *Call, k *Key) *Space {
	r := c.Rehearsal
	if r == nil || r.copies == nil || r.copies.taken[copiedKey{c.DB, k.Hash}] || !r.copies.real.Has(k) {
		return s
	}
	return r.copies.real
}

// isUnexpectedMiss reports whether k has an origin, is not cached, and was not recorded as absent by the call's
// rehearsal. During the rehearsal, it records such a key and returns false.
func (s *Space) isUnexpectedMiss(c *Call, k Key) bool {
	r := c.Rehearsal
	matches := func(pattern string) bool { return Match([]byte(pattern), k.Bytes, false) }
	switch {
	case s.holder(c, &k).Exists(0, &k, c.Now) || !slices.ContainsFunc(r.Origins, matches):
		return false
	case r.copies == nil:
		return !r.Absent[string(k.Bytes)]
	}
	r.Absent[string(k.Bytes)] = true
	r.copies.missing(k)
	return false
}

func (s *Space) newCopies(missing func(Key)) *copies {
	return &copies{Draft: NewDraft(*s.layout), real: s, taken: map[copiedKey]bool{}, missing: missing}
}

// rehearse runs a call on the copies.
func (p *copies) rehearse(c *Call, now Millis, origins []string) *Rehearsal {
	r := &Rehearsal{Seed: c.Seed, Absent: map[string]bool{}, copies: p}
	for _, pattern := range origins {
		r.Origins = append(r.Origins, glob.FromWildcards(pattern))
	}
	trial := dryRunOf(c, now)
	r.Supply(trial)
	*p.space.Attachment(trial) = *p.real.Attachment(c) // share the script engine
	p.space.Do(trial)
	p.changed, r.copies = nil, nil
	return r
}

// dryRunOf returns a copy of a call for a dry run. The copy has its own reply, and raises no keyspace events.
func dryRunOf(c *Call, now Millis) *Call {
	return &Call{Cmd: c.Cmd, Args: bytesOf(c.Args), Keys: c.Keys, DB: c.DB, Now: now, Seed: c.Seed, Bound: c.Bound,
		Spare: c.Spare, Marks: c.Marks&Scripted | Unheard, Verdict: Accepted, Reply: new(resp.Reply), Tally: new(Tally)}
}

// withDependencies returns the calls in the range [first, end) that satisfy wanted, along with the earlier writes that
// they may depend on.
func withDependencies(first, end *Call, wanted func(*Call) bool) (causes []*Call) {
	var all []*Call
	for c := first; c != end; c = c.Next {
		all = append(all, c)
	}
	in := inputs{keys: map[uint64]bool{}}
	for _, c := range slices.Backward(all) {
		if wanted(c) || causes != nil && in.changedBy(c) {
			causes = append(causes, c)
			in.add(c)
		}
	}
	slices.Reverse(causes)
	return causes
}

// inputs is the set of keys that some calls may read, in any database.
type inputs struct {
	keys     map[uint64]bool // by hash
	prefixes [][]byte
}

func (in *inputs) add(c *Call) {
	for i := range c.Keys {
		in.keys[c.Keys[i].Hash] = true
	}
	if c.mayUseAnyKey() {
		in.prefixes = [][]byte{nil}
	}
	for _, pattern := range c.sortPatterns() {
		if prefix, _, _, names := cutPattern(pattern); names {
			in.prefixes = append(in.prefixes, prefix)
		}
	}
}

func (in *inputs) changedBy(c *Call) bool {
	if c.Cmd.Flags&Write == 0 {
		return false
	}
	return len(c.Keys) == 0 || c.mayUseAnyKey() || slices.ContainsFunc(c.Keys, func(k Key) bool {
		begins := func(prefix []byte) bool { return bytes.HasPrefix(k.Bytes, prefix) }
		return in.keys[k.Hash] || slices.ContainsFunc(in.prefixes, begins)
	})
}

// mayUseAnyKey reports whether the call is a script that may use keys that are not among its arguments.
func (c *Call) mayUseAnyKey() bool {
	return c.Cmd.Handler != nil && (c.Cmd.Undeclared || c.Cmd.Scope == ScopeAll)
}

// unpredictable reports whether a write's effect may depend on more than its arguments and input keys.
func (c *Call) unpredictable() bool {
	return len(c.Keys) == 0 || c.Cmd.Handler != nil || c.Cmd.Name == "spop"
}
