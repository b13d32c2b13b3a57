package tracking

import (
	"maps"
	"math/bits"
	"slices"
)

// Table remembers which clients may hold copies of which keys. The owner of these keys owns it.
type Table struct {
	limit   int // maximum number of keys
	random  uint64
	clients *Clients

	keys  []entry
	index map[string]int // key name to index in keys
	items int            // sum of all len(entry.ids)
	named int            // sum of all len(entry.key)

	dependents map[string][]string // for a linked key, the keys whose copies depend on it; see ReadVia

	notices []notice
	text    []byte // the keys of notices, one after another
}

// entry is a key with the ids of the clients that may hold a copy of it, in ascending order.
type entry struct {
	key string
	ids []int64
}

// notice is an invalidation to send: of the key text[from:to], or of all keys.
type notice struct {
	client     int64
	from, to   int
	everything bool
}

// New makes an empty table for up to limit keys. The seed decides which keys it drops beyond that.
func New(clients *Clients, limit int, seed uint64) *Table {
	return &Table{clients: clients, limit: limit, random: seed, index: map[string]int{}}
}

// reads reports whether a client gets invalidations of the keys that it has read.
func (t *Table) reads(id int64) bool {
	m, known := t.clients.modes[id]
	return known && !m.Broadcast
}

// Forget removes all keys. The node calls it when no client uses tracking any more.
func (t *Table) Forget() {
	t.keys, t.index, t.items, t.named, t.dependents = nil, map[string]int{}, 0, 0, nil
}

// Read notes that a client has read a key, and may keep a copy of its value, or the fact that it does not
// exist.
func (t *Table) Read(client int64, key []byte) {
	if !t.reads(client) {
		return
	}
	i, known := t.index[string(key)]
	if !known {
		i = len(t.keys)
		t.keys = append(t.keys, entry{key: string(key)})
		t.index[t.keys[i].key] = i
		t.named += len(key)
	}
	e := &t.keys[i]
	if len(e.ids) == cap(e.ids) {
		t.prune(e)
	}
	var added bool
	if e.ids, added = insert(e.ids, client); added {
		t.items++
	}
	if !known {
		t.Shrink(2) // one more than was added, so that the table shrinks after its limit was lowered
	}
}

// ReadVia notes that a client's copy of a key depends on a linked key of this table, as the result of TS.GET LATEST
// depends on the source of a compaction rule. The client does not know the linked key, so a change to it invalidates the
// other one, which may belong to another table.
func (t *Table) ReadVia(client int64, key, linked []byte) {
	if !t.reads(client) {
		return
	}
	t.Read(client, key)
	if keys := t.dependents[string(linked)]; !slices.Contains(keys, string(key)) {
		if t.dependents == nil {
			t.dependents = map[string][]string{}
		}
		t.dependents[string(linked)] = append(keys, string(key))
		t.named += keyBytes + len(linked) + len(key)
	}
}

// changedLinked invalidates the keys that ReadVia has noted for a linked key.
func (t *Table) changedLinked(by int64, linked []byte) {
	for _, key := range t.dependents[string(linked)] {
		if i, known := t.index[key]; known {
			t.invalidate(i, by, []byte(key), -1)
		}
		t.named -= keyBytes + len(linked) + len(key)
	}
	delete(t.dependents, string(linked))
}

// prune removes the clients from an entry that do not use tracking any more.
func (t *Table) prune(e *entry) {
	before := len(e.ids)
	e.ids = slices.DeleteFunc(e.ids, func(id int64) bool { _, known := t.clients.modes[id]; return !known })
	t.items -= before - len(e.ids)
}

// insert adds an id to a list in ascending order. added is false if the list has it already.
func insert(ids []int64, id int64) (all []int64, added bool) {
	i, found := slices.BinarySearch(ids, id)
	if found {
		return ids, false
	}
	return slices.Insert(ids, i, id), true
}

// Changed adds a notice for each client that may hold a copy of the key. by is the client that has changed
// it, or 0: a client with NoLoop gets no notice of its own changes.
func (t *Table) Changed(by int64, key []byte) {
	at := -1 // position of the key in text; -1: not there yet
	t.clients.below(key, func(id int64) { at = t.notify(id, by, key, at) })
	if i, known := t.index[string(key)]; known {
		t.invalidate(i, by, key, at)
	}
	if len(t.dependents) > 0 {
		t.changedLinked(by, key)
	}
}

// ChangedFunc is Changed for each key that a client has read and for which fits returns true.
func (t *Table) ChangedFunc(fits func(key []byte) bool) {
	var key []byte
	for i := len(t.keys) - 1; i >= 0; i-- {
		key = append(key[:0], t.keys[i].key...)
		if fits(key) {
			t.Changed(0, key)
		}
	}
}

// invalidate adds a notice for each client that has read the key at index i, and removes the key. See notify for by and at.
func (t *Table) invalidate(i int, by int64, key []byte, at int) {
	for _, id := range t.keys[i].ids {
		if t.reads(id) {
			at = t.notify(id, by, key, at)
		}
	}
	t.forget(i)
}

// notify adds a notice for a client, unless it changed the key itself and uses NoLoop. at is the position of
// the key in text, or -1 if it has yet to be added. notify returns the new position.
func (t *Table) notify(id, by int64, key []byte, at int) int {
	if id == by && t.clients.modes[id].NoLoop {
		return at
	}
	if at < 0 {
		at = len(t.text)
		t.text = append(t.text, key...)
	}
	t.notices = append(t.notices, notice{client: id, from: at, to: at + len(key)})
	return at
}

// forget removes the key at index i.
func (t *Table) forget(i int) {
	e, last := t.keys[i], len(t.keys)-1
	t.items -= len(e.ids)
	t.named -= len(e.key)
	delete(t.index, e.key)
	if i != last {
		t.keys[i] = t.keys[last]
		t.index[t.keys[i].key] = i
	}
	t.keys[last] = entry{}
	t.keys = t.keys[:last]
	if cap(t.keys) >= compactFrom && len(t.keys) < cap(t.keys)/4 {
		t.compact()
	}
}

// compactFrom is the smallest capacity at which a table frees memory after it has lost most of its keys.
const compactFrom = 1024

// compact moves the keys to a smaller slice and a smaller map.
func (t *Table) compact() {
	t.keys = append(make([]entry, 0, 2*len(t.keys)), t.keys...)
	t.index = make(map[string]int, len(t.keys))
	for i := range t.keys {
		t.index[t.keys[i].key] = i
	}
}

// Emptied adds a notice of all keys for every client, also for the one that emptied the database, and
// removes all keys.
func (t *Table) Emptied() {
	t.Forget()
	for _, id := range slices.Sorted(maps.Keys(t.clients.modes)) {
		t.notices = append(t.notices, notice{client: id, everything: true})
	}
}

// SetLimit changes the maximum number of keys. Read and Shrink remove surplus keys step by step.
func (t *Table) SetLimit(keys int) { t.limit = keys }

// Shrink removes up to n keys if there are more than the limit allows.
func (t *Table) Shrink(n int) { t.Drop(min(n, len(t.keys)-t.limit)) }

// Drop removes up to n random keys, and adds notices for the clients that may hold copies of them.
func (t *Table) Drop(n int) {
	for ; n > 0 && len(t.keys) > 0; n-- {
		i := t.draw(len(t.keys))
		t.invalidate(i, 0, []byte(t.keys[i].key), -1)
	}
}

// draw returns a random number below n: splitmix64, by Sebastiano Vigna.
func (t *Table) draw(n int) int {
	t.random += 0x9e3779b97f4a7c15
	x := t.random
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	hi, _ := bits.Mul64(x^x>>31, uint64(n))
	return int(hi)
}

// Pending reports whether there are notices to send.
func (t *Table) Pending() bool { return len(t.notices) > 0 }

// keptText is the largest buffer, in bytes, that Take keeps for the next notices.
const keptText = 64 << 10

// Take calls visit for each notice, in the order of the changes, and removes them all. key is nil if all
// keys are invalid. It is valid only during the call. visit must not use the table.
func (t *Table) Take(visit func(client int64, key []byte)) {
	if t.text == nil {
		t.text = []byte{} // the empty key must not be nil
	}
	for i := range t.notices {
		n := &t.notices[i]
		if n.everything {
			visit(n.client, nil)
		} else {
			visit(n.client, t.text[n.from:n.to:n.to])
		}
	}
	t.notices, t.text = t.notices[:0], t.text[:0]
	if cap(t.text) > keptText || cap(t.notices) > keptText/32 {
		t.notices, t.text = nil, nil
	}
}

// Keys returns the number of keys of which some client may hold a copy.
func (t *Table) Keys() int { return len(t.keys) }

// Items returns the number of pairs of a key and a client that may hold a copy of it.
func (t *Table) Items() int { return t.items }

// Bytes of memory for each key in addition to its name, and for each client that may hold a copy of it.
// TestBytesAreTheMemoryOfATable measures them.
const (
	keyBytes  = 120
	itemBytes = 8
)

// Bytes returns the memory in use.
func (t *Table) Bytes() int { return len(t.keys)*keyBytes + t.named + t.items*itemBytes }
