package cache

import "slices"

// shard holds the items of a range of cluster slots.
type shard struct {
	st      *store
	number  int
	follows bool    // another node leads the shard: see Space.SetLed
	dicts   []*dict // by database; nil or absent if the database was never used

	division *division // nil until Space.Divide
	parent   *shard    // nil for a first shard
	whole    *shard    // whose items those in dicts are: the parent until that splits, and then the shard itself
	homes    []*shard  // whose dicts have the items of the slots: the shard itself until it splits, and descendants
}

func newShard(st *store, number int) *shard {
	sh := &shard{st: st, number: number}
	sh.whole, sh.homes = sh, []*shard{sh}
	return sh
}

// present reports whether a shard is born and has not split. sh may be nil.
func (sh *shard) present() bool { return sh != nil && sh.homes[0].whole == sh }

// eachDict visits the dicts of all databases in all homes of the shard.
func (sh *shard) eachDict(yield func(*dict) bool) {
	for _, home := range sh.homes {
		for _, d := range home.dicts {
			if d != nil && !yield(d) {
				return
			}
		}
	}
}

// born returns a shard of the store that is present or has split, and otherwise nil.
func (st *store) born(number int) *shard {
	if uint(number) < uint(len(st.shards)) {
		return st.shards[number]
	}
	return nil
}

// firstShards returns the part of st.shards that never changes.
func (st *store) firstShards() []*shard { return slices.Clip(st.shards[:st.layout.Shards]) }

// dict returns a database of the shard, nil if it was never used.
func (sh *shard) dict(db int) *dict {
	if uint(db) < uint(len(sh.dicts)) {
		return sh.dicts[db]
	}
	return nil
}

// need returns a database of the shard and creates it if necessary.
func (sh *shard) need(db int) *dict {
	if d := sh.dict(db); d != nil {
		return d
	}
	for len(sh.dicts) <= db {
		sh.dicts = append(sh.dicts, nil)
	}
	sh.dicts[db] = sh.st.newDict(sh, db)
	return sh.dicts[db]
}

// Keyspace has all shards of a node. Owned and All return views of them. Only one view may use a shard at a time.
type Keyspace struct {
	layout Layout
	stores []*store // by owner
	shards []*shard // the first ones
	links  linkFilter
}

// NewKeyspace returns an empty keyspace. It panics if the layout is invalid.
func NewKeyspace(l Layout) *Keyspace {
	k := newUnsplit(l)
	for _, sh := range k.shards {
		sh.followLayout()
	}
	return k
}

// newUnsplit returns a keyspace with the first shards of a layout.
func newUnsplit(l Layout) *Keyspace {
	if err := l.Validate(); err != nil {
		panic("cache: " + err.Error())
	}
	k := &Keyspace{layout: l, stores: make([]*store, l.Owners), shards: make([]*shard, l.Shards)}
	most := &ceilings{keys: mostKeys, elements: mostElements, pending: mostPending}
	for owner := range k.stores {
		owned := make([]*shard, l.Shards)
		k.stores[owner] = newStore(&k.layout, owned)
		k.stores[owner].ceilings = most
		for s := owner; s < l.Shards; s += l.Owners {
			k.shards[s] = newShard(k.stores[owner], s)
			owned[s] = k.shards[s]
		}
	}
	return k
}

// Owned returns a view of the shards of one owner. Using the view for a key of another owner panics, for it is a
// mistake in the program.
func (k *Keyspace) Owned(owner int) *Space {
	return &Space{
		layout: &k.layout, shards: k.stores[owner].firstShards(), stores: k.stores[owner : owner+1], links: &k.links,
	}
}

// All returns a view of all shards, for callers that hold the tokens of several shard actors.
func (k *Keyspace) All() *Space {
	return &Space{layout: &k.layout, shards: k.shards, stores: k.stores, links: &k.links}
}

// Space is a view of shards: those of one shard actor, or all. A caller must hold the token of each shard actor whose
// shards it uses. Several goroutines may share a view if no two of them use shards of the same actor at the same time.
// Only Due changes the view itself.
type Space struct {
	layout   *Layout
	shards   []*shard // the first ones, which never change; nil: none of its slots is part of this view
	shown    []bool   // by number, if a shard had split before Only: see shows
	stores   []*store
	links    *linkFilter
	sweeping int  // index of the store where Due continues
	hearing  bool // see Hear
	hearHome bool // see HearHome
	draft    bool // it belongs to a Draft, so links lead nowhere

	halvings uint8 // of jobFrom and the other limits of jobs, on which no result may depend; only tests set it

	record    *record // &recording, or nil if there is no Recorder
	recording record
}

// Only returns a view of those shards of s for which in returns true, and of their descendants, also future ones. It
// passes in numbers below Layout.Numbers, present or not. The caller need not hold any owner.
func (s *Space) Only(in func(shard int) bool) *Space {
	v := &Space{layout: s.layout, shards: make([]*shard, len(s.shards)), stores: s.stores, links: s.links}
	numbers := max(s.layout.Numbers(), len(s.shown))
	if numbers == len(s.shards) {
		for i, sh := range s.shards {
			if in(i) {
				v.shards[i] = sh
			}
		}
		return v
	}
	v.shown = make([]bool, numbers)
	for number := range v.shown {
		parent, later := s.layout.Parent(number)
		v.shown[number] = later && v.shown[parent] || in(number)
	}
	for number, wanted := range v.shown {
		v.shown[number] = wanted && s.shows(number)
		if v.shown[number] {
			first := s.layout.firstAncestor(number)
			v.shards[first] = s.shards[first]
		}
	}
	return v
}

// shows reports whether all slots of a shard are part of the view.
func (s *Space) shows(shard int) bool {
	if s.shown == nil {
		return s.shards[s.layout.firstAncestor(shard)] != nil
	}
	for shard >= len(s.shown) {
		shard, _ = s.layout.Parent(shard)
	}
	return s.shown[shard]
}

// eachHome visits the homes of all keys of the view, in the order of their slots.
func (s *Space) eachHome(yield func(*shard) bool) {
	for _, first := range s.shards {
		if first == nil {
			continue
		}
		for _, home := range first.homes {
			if (s.shown == nil || s.shows(home.whole.number)) && !yield(home) {
				return
			}
		}
	}
}

// born returns a shard of the view that is present or has split, and otherwise nil.
func (s *Space) born(number int) *shard {
	return s.shards[s.layout.firstAncestor(number)].st.born(number)
}

// covering returns a shard of the view or, if that is not born, its present ancestor.
func (s *Space) covering(number int) *shard {
	for s.born(number) == nil {
		number, _ = s.layout.Parent(number)
	}
	return s.born(number)
}

// first returns the first shard that has the slot of a key.
func (s *Space) first(k *Key) *shard {
	if uint(k.Shard) < uint(len(s.shards)) {
		return s.shards[uint(k.Shard)]
	}
	return s.shards[(int(k.endSlot)*len(s.shards)-1)>>slotBits]
}

// store returns the store that has a key. The view must have its shard.
func (s *Space) store(k *Key) *store { return s.first(k).st }

// Has reports whether the view has the shard of a key.
func (s *Space) Has(k *Key) bool {
	return s.first(k) != nil && (s.shown == nil || s.shows(s.layout.Shard(k.slot(s.layout))))
}

// Layout returns the layout.
func (s *Space) Layout() *Layout { return s.layout }

// count returns the number of keys in a database, expired ones included.
func (s *Space) count(db int) (n int) {
	for sh := range s.eachHome {
		if d := sh.dict(db); d != nil {
			n += d.keys
		}
	}
	return n
}

// swap exchanges two databases. The time does not depend on the number of keys.
func (s *Space) swap(a, b int) {
	for sh := range s.eachHome {
		sh.division.swap(a, b)
		if a == b || sh.dict(a) == nil && sh.dict(b) == nil {
			continue
		}
		da, db := sh.need(a), sh.need(b)
		da.db, db.db = b, a
		sh.dicts[a], sh.dicts[b] = db, da
		sh.forgetIndexes(min(a, b))
	}
	for _, st := range s.stores {
		st.allChanged()
		if a != b && st.watcher != nil {
			st.watcher.Swapped(a, b)
		}
		if a != b && st.origins != nil {
			st.origins.Emptied()
		}
	}
}

// flush empties a database. See store.flush for the time that it takes.
func (s *Space) flush(db int) {
	for _, st := range s.stores {
		st.flush(func(d *dict) bool { return d.db == db })
	}
	s.emptied()
}

// Clear empties every database.
func (s *Space) Clear() {
	for _, st := range s.stores {
		st.flush(func(*dict) bool { return true })
	}
	if len(s.stores) == s.layout.Owners {
		s.links.clear()
	}
	s.emptied()
}

// ClearShard empties every database of one shard. It does nothing unless the shard is present.
func (s *Space) ClearShard(shard int) {
	sh := s.born(shard)
	if !sh.present() {
		return
	}
	sh.st.flush(func(d *dict) bool { return d.shard == sh })
	sh.st.emptied()
}

// ErrMemory is Redis's text. The cause may also be another limit: see Space.Judge.
const ErrMemory = "OOM command not allowed when used memory > 'maxmemory'."
