package waiting

import (
	"bytes"
	"slices"

	"duva/cache"
)

// Table has the watched keys of one owner, which owns the table too.
type Table struct {
	space   *cache.Space
	watched map[place][]*Watch
	len     int
}

// place is a key in a database.
type place struct {
	db  int
	key string
}

// Watch is one key that one client watches. It belongs to the table.
type Watch struct {
	table   *Table
	client  int64
	db      int
	key     cache.Key
	until   cache.Millis // when the next field of its hash expires
	existed bool         // when the client began to watch the key
	absent  bool         // see Table.Absent
	touched bool
}

// WatchBytes is the memory of a Watch in addition to two copies of its key. TestBytesOfAWatch measures it.
const WatchBytes = 170

// New makes an empty table for the keys of a space.
func New(space *cache.Space) *Table { return &Table{space: space, watched: map[place][]*Watch{}} }

// Len returns the number of watches.
func (t *Table) Len() int { return t.len }

// Watch adds a key that a client watches from now on. It returns nil if the client watches the key already.
func (t *Table) Watch(client int64, db int, key *cache.Key, now cache.Millis) *Watch {
	at := place{db, string(key.Bytes)}
	if slices.ContainsFunc(t.watched[at], func(w *Watch) bool { return w.client == client }) {
		return nil
	}
	w := &Watch{table: t, client: client, db: db, key: *key, existed: t.space.Exists(db, key, now), until: t.space.NextFieldDeadline(db, key, now)}
	w.key.Bytes = bytes.Clone(key.Bytes)
	t.watched[at] = append(t.watched[at], w)
	t.len++
	return w
}

// Unwatch removes a watch.
func (t *Table) Unwatch(w *Watch) {
	at := place{w.db, string(w.key.Bytes)}
	all := t.watched[at]
	i := slices.Index(all, w)
	if i < 0 {
		panic("waiting: a watch was removed twice")
	}
	t.len--
	if len(all) == 1 {
		delete(t.watched, at)
		return
	}
	t.watched[at] = slices.Delete(all, i, i+1)
}

// Touched reports whether the key has changed since the client began to watch it, or it or one of its fields has expired by now.
func (w *Watch) Touched(now cache.Millis) bool {
	return w.touched || now >= w.until || w.existed && !w.table.space.Exists(w.db, &w.key, now)
}

// Hash returns the hash of the key: see cache.Key.
func (w *Watch) Hash() uint64 { return w.key.Hash }

// Replaced notes that a shard receives another content, of which the table learns nothing.
func (t *Table) Replaced(shard int) {
	t.each(func(w *Watch) bool { return int(w.key.Shard) == shard })
}

// Changed notes that a key was created, changed or deleted at the time now.
func (t *Table) Changed(db int, key *cache.Key, now cache.Millis) {
	for _, w := range t.watched[place{db, string(key.Bytes)}] {
		w.touched = w.touched || w.existed || t.space.Exists(db, key, now)
	}
}

// Has reports whether any client watches a key.
func (t *Table) Has(db int, key *cache.Key) bool {
	return len(t.watched[place{db, string(key.Bytes)}]) > 0
}

// Touch notes that a key will have another value soon.
func (t *Table) Touch(db int, key *cache.Key) {
	for _, w := range t.watched[place{db, string(key.Bytes)}] {
		w.touched = true
	}
}

// TouchFunc is Touch for the keys that fit.
func (t *Table) TouchFunc(db int, fits func(key []byte) bool) {
	t.each(func(w *Watch) bool { return w.db == db && fits(w.key.Bytes) })
}

// Absent notes that a command has learned that the database behind the cache lacks a key, too.
func (t *Table) Absent(db int, key *cache.Key) {
	for _, w := range t.watched[place{db, string(key.Bytes)}] {
		w.absent = true
	}
}

// Loaded notes that the cache has loaded a key from a database behind it. The key existed there before, so this is a change
// only if the cache had another value, or if the key was absent.
func (t *Table) Loaded(db int, key *cache.Key) {
	for _, w := range t.watched[place{db, string(key.Bytes)}] {
		w.touched, w.existed = w.touched || w.existed || w.absent, true
	}
}

// Emptied notes that some database or shard was emptied. It touches the keys that existed and do not any more.
func (t *Table) Emptied() {
	t.each(func(w *Watch) bool { return w.existed && !t.space.Exists(w.db, &w.key, 0) })
}

// Swapped notes that two databases were swapped. It touches the keys that exist in one of them.
func (t *Table) Swapped(a, b int) {
	t.each(func(w *Watch) bool { return (w.db == a || w.db == b) && (w.existed || t.space.Exists(w.db, &w.key, 0)) })
}

// each touches all watches for which f returns true.
func (t *Table) each(f func(*Watch) bool) {
	for _, all := range t.watched {
		for _, w := range all {
			w.touched = w.touched || f(w)
		}
	}
}
