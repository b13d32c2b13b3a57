package cache

// addKey is stages.add for a key that belongs to no call.
func (w *stages) addKey(s *Space, db int, k *Key) {
	d := s.first(k).home(db, k).dict(db)
	if d == nil || len(d.dir) == 0 {
		return
	}
	if w.n == stageKeys {
		w.walk()
	}
	e := &w.keys[w.n]
	e.d, e.hash, e.pn, e.from, e.to = d, k.Hash, d.pageOf(k.Hash), 0, 0
	w.n++
}
