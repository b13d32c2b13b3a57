package cache

import (
	"bytes"
	"slices"

	"duva/cache/module"
	"duva/cache/timeseries"
	"duva/cache/types"
)

// A compaction rule links two time series: each one stores the other's name. A command on one of them may then use the
// other, which its arguments don't name. Changes to that key are reported like any others, so WATCH, client tracking,
// cuts and events need nothing more. But code that predicts a call's keys from its arguments must ask first:
//
//	which owners a batch must hold               Space.FollowsLinks
//	whether a logged write changes a watched key  Space.FollowsLinks
//	whether a follower may serve a read           Space.ReadsLinked
//
// A link is valid only while both series exist in one database and name each other, which commands check at each use. So
// deleting, overwriting or moving a key never involves the other one. Only RENAME does.

// LinkTraits are the traits of all commands for which Space.FollowsLinks can be true.
const LinkTraits = FollowsLinks | TakesPayload

// FollowsLinks reports whether a call may use keys that it does not name, or may change the answer for later calls. If
// so, its caller must hold all owners, unless the keyspace belongs to a cluster. The caller of FollowsLinks must hold at
// least one owner.
func (s *Space) FollowsLinks(c *Call) bool {
	switch cmd := c.Cmd; {
	case cmd.Has(TakesPayload):
		return holdsMap(c.Args[3])
	case cmd.Has(AddsLinks), s.createsLinked(c):
		return true
	default:
		return cmd.Has(FollowsLinks) && s.MayHaveLinks(c.Keys)
	}
}

// createsLinked reports whether a call may create keys because of ts-compaction-policy.
func (s *Space) createsLinked(c *Call) bool {
	return c.Cmd.Has(CreatesLinked) && len(s.storeOf(c).settings().Series.Compactions) > 0
}

// ScriptLinkTraits returns the traits that a script needs if it calls the command on its own keys.
func (c *Command) ScriptLinkTraits() Traits {
	if c.Has(TakesPayload) { // the payload is not known in advance
		return FollowsLinks | AddsLinks
	}
	return c.Traits & (FollowsLinks | AddsLinks | CreatesLinked)
}

// ReadsLinked reports whether a key that a batch reads is linked to one for which changing returns true. A write to that
// key may then change the batch's replies.
func (s *Space) ReadsLinked(b *Batch, changing func(key []byte) bool) bool {
	for c := b.First; c != nil; c = c.Next {
		for i := range c.Keys {
			k := &c.Keys[i]
			if !s.links.has(k) {
				continue
			}
			if c.Cmd.Handler != nil { // a script may select another database
				return true
			}
			if slices.ContainsFunc(s.locate(c.DB, k).linkedNames(), changing) {
				return true
			}
		}
	}
	return false
}

// linkedNames returns the keys that a time series names as its source or destinations. The item may be zero or have
// another type. The names are valid until the next change.
func (it item) linkedNames() (names [][]byte) {
	var v types.Container
	series, ok := it.series(&v)
	if !ok {
		return nil
	}
	if source, ok := series.Source(); ok {
		names = append(names, source)
	}
	return slices.AppendSeq(names, series.Destinations())
}

// canLink reports whether two keys may be linked. In a sharded cluster they must share a slot, because a split could
// otherwise separate them. All replicas apply the first split at the same position in the log, so they agree.
func (s *Space) canLink(from, to *Key) bool {
	l := s.layout
	sharded := l.splits != nil && l.Numbers() > 1
	return !s.draft && (!sharded || from.slot(l) == to.slot(l)) && s.first(to) != nil
}

// findLinked is like find for a key that is linked to from. It returns the zero item if there is none.
func (s *Space) findLinked(c *Call, from, k *Key) item {
	if !s.canLink(from, k) {
		return item{}
	}
	it, _ := s.find(c, k)
	return it
}

// Linked implements module.Links.
func (m *mapCall) Linked(from int, name []byte, t *module.MapType) (module.MapValue, bool) {
	s, c, k := m.s, m.c, &m.linkedKey
	own, buffer := &c.Keys[from], k.Bytes[:0]
	if s.tapped() || s.record != nil { // these keep the key until the call ends
		buffer = nil
	}
	s.layout.SetKey(k, append(buffer, name...))
	if !s.canLink(own, k) {
		if !m.peeks && !s.draft && s.createsLinked(c) {
			s.links.skipped.Store(true)
		}
		return nil, false
	}
	it, found := s.find(c, k)
	switch {
	case m.peeks:
	case c.Cmd.Flags&Write == 0:
		if c.Marks&Remembers != 0 {
			s.rememberLink(c, own, k)
		}
	case !s.beginLinkedWrite(c, own, k):
		return nil, false
	case found:
		it.use(c)
	case s.createsLinked(c):
		s.links.add(k)
		c.relinks = true
	}
	v := m.valueOf(k, it, t)
	return v, v != nil
}

// SkippedPolicyRule reports whether, since the last call, a new time series went without a rule of ts-compaction-policy
// because the destination is in another slot. It is safe for concurrent use.
func (s *Space) SkippedPolicyRule() bool { return s.links.skipped.Swap(false) }

// rememberLink notes that the client's copy of a key also depends on a linked key.
func (s *Space) rememberLink(c *Call, own, linked *Key) {
	if w, ok := s.store(linked).watcher.(LinkWatcher); ok {
		w.ReadVia(c.Client, own.Bytes, linked.Bytes)
	}
}

// beginLinkedWrite extends the bookkeeping of a write to a key that is linked to own. It returns false if the key's
// origin cannot store a time series.
func (s *Space) beginLinkedWrite(c *Call, own, k *Key) bool {
	if s.record != nil && c.DB == 0 && !s.record.include(s, c, k) {
		return false
	}
	if st := s.store(k); st != s.store(own) {
		c.linksOwners = true
		if e := s.store(own).collecting(); e != nil {
			e.lend(st.tap)
		}
	}
	return true
}

// settleLinks is called after a write that may have used linked keys, or changed the labels or links of its own.
func (s *Space) settleLinks(c *Call) {
	if c.relinks || c.Cmd.Has(AddsLinks|Relabels) && c.Cmd.Handler == nil {
		for i := range c.Keys {
			s.register(&c.Keys[i], s.locate(c.DB, &c.Keys[i]))
		}
	}
	if c.linksOwners {
		for owner := range s.layout.Owners { // the shard with an owner's number belongs to that owner
			s.settle([]Key{{Shard: int32(owner)}})
		}
	}
	c.relinks, c.linksOwners = false, false
}

// renameLinks updates the series that are linked to one that has just been renamed.
func (s *Space) renameLinks(c *Call, old, renamed *Key) {
	if !s.links.has(old) {
		return
	}
	names := s.locate(c.DB, renamed).linkedNames()
	for i := range names {
		names[i] = bytes.Clone(names[i])
	}
	isOld := func(name []byte) bool { return bytes.Equal(name, old.Bytes) }
	for _, name := range names {
		k := s.layout.Key(name)
		it := s.findLinked(c, renamed, &k)
		if !slices.ContainsFunc(it.linkedNames(), isOld) || !s.beginLinkedWrite(c, renamed, &k) {
			continue
		}
		var o opened
		it.d.touchItem(it.pn, it.i)
		s.open(&o, &k, it, kindMap)
		o.event = noEvent
		series := timeseries.Open(o.AsMap())
		if source, ok := series.Source(); ok && isOld(source) {
			series.SetSource(renamed.Bytes)
		} else {
			series.RenameDestination(old.Bytes, renamed.Bytes)
		}
		s.closeWrite(c, &k, &o, 1)
	}
}

const errDraftLinks = "ORIGIN refused: a key that writes through to an origin cannot take part in a compaction rule"

// needsLinks reports whether a write depends on links, so that it cannot run in a Draft, which has only the keys that
// calls name.
func (s *Space) needsLinks(c *Call) bool {
	if !c.Cmd.Has(FollowsLinks) || c.Cmd.Flags&Write == 0 || c.Cmd.Name == "ts.deleterule" {
		return false
	}
	return c.Cmd.Has(AddsLinks) || slices.ContainsFunc(c.Keys, func(k Key) bool {
		return len(s.locate(c.DB, &k).linkedNames()) > 0
	})
}
