package cache

// shard holds the items of a range of cluster slots.
type shard struct {
	st      *store
	number  int
	follows bool    // another node leads the shard: see Space.SetLed
	dicts   []*dict // by database; nil or absent if the database was never used
}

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
	shards []*shard
}

// NewKeyspace returns an empty keyspace. It panics if the layout is invalid.
func NewKeyspace(l Layout) *Keyspace {
	if err := l.Validate(); err != nil {
		panic("cache: " + err.Error())
	}
	k := &Keyspace{layout: l, stores: make([]*store, l.Owners), shards: make([]*shard, l.Shards)}
	for owner := range k.stores {
		owned := make([]*shard, l.Shards)
		k.stores[owner] = newStore(&k.layout, owned)
		for s := owner; s < l.Shards; s += l.Owners {
			k.shards[s] = &shard{st: k.stores[owner], number: s}
			owned[s] = k.shards[s]
		}
	}
	return k
}

// Owned returns a view of the shards of one owner. Using the view for a key of another owner panics, for it is a
// mistake in the program.
func (k *Keyspace) Owned(owner int) *Space {
	return &Space{layout: &k.layout, shards: k.stores[owner].shards, stores: k.stores[owner : owner+1]}
}

// All returns a view of all shards, for callers that hold the tokens of several shard actors.
func (k *Keyspace) All() *Space {
	return &Space{layout: &k.layout, shards: k.shards, stores: k.stores}
}

// Space is a view of shards: those of one shard actor, or all. A caller must hold the token of each shard actor whose
// shards it uses. Several goroutines may share a view if no two of them use shards of the same actor at the same time.
// Only Due changes the view itself.
type Space struct {
	layout   *Layout
	shards   []*shard // by number; nil: not part of this view
	stores   []*store
	sweeping int  // index of the store where Due continues
	hearing  bool // see Hear

	record    *record // &recording, or nil if there is no Recorder
	recording record
}

// Only returns a view of those shards of s for which in returns true.
func (s *Space) Only(in func(shard int) bool) *Space {
	v := &Space{layout: s.layout, shards: make([]*shard, len(s.shards)), stores: s.stores}
	for i, sh := range s.shards {
		if in(i) {
			v.shards[i] = sh
		}
	}
	return v
}

// store returns the store that has a key. The view must have its shard.
func (s *Space) store(k *Key) *store { return s.shards[k.Shard].st }

// Has reports whether the view has the shard of a key.
func (s *Space) Has(k *Key) bool { return s.shards[k.Shard] != nil }

// Layout returns the layout.
func (s *Space) Layout() *Layout { return s.layout }

// count returns the number of keys in a database, expired ones included.
func (s *Space) count(db int) (n int) {
	for _, sh := range s.shards {
		if sh != nil {
			if d := sh.dict(db); d != nil {
				n += d.keys
			}
		}
	}
	return n
}

// swap exchanges two databases. The time does not depend on the number of keys.
func (s *Space) swap(a, b int) {
	for _, sh := range s.shards {
		if sh == nil || a == b || sh.dict(a) == nil && sh.dict(b) == nil {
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
	s.emptied()
}

// ClearShard empties every database of one shard.
func (s *Space) ClearShard(shard int) {
	sh := s.shards[shard]
	sh.st.flush(func(d *dict) bool { return d.shard == sh })
	sh.st.emptied()
}

// ErrMemory is Redis's text. The cause may also be another limit: see Space.Judge.
const ErrMemory = "OOM command not allowed when used memory > 'maxmemory'."
