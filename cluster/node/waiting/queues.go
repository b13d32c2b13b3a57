package waiting

import (
	"bytes"
	"cmp"
	"slices"

	"duva/cache"
)

// Queues has the clients that wait until a key has a value (BLPOP and similar commands). There is a queue for each key, in the order
// in which the clients came. C is the caller's type for a client.
type Queues[C any] struct {
	byHash map[uint64][]*Queue[C] // by cache.Key.Hash; a key has a queue in each database
	len    int
	came   uint64 // number of clients that have ever joined
}

// Queue has the clients that wait for one key.
type Queue[C any] struct {
	db     int
	key    cache.Key
	places []*Place[C]

	readers  int // places with Reader
	claimers int // places with Remind
	listedAt int // the index at which Filled last put the queue into a list
}

// Place is the place of one client in the queues of all its keys.
type Place[C any] struct {
	Client C
	DB     int
	Keys   []cache.Key
	Kind   cache.Kind  // type of the values that the client can pop
	Reader *cache.Call // the call of a client that reads streams; nil: it can pop any value of the type
	Away   bool        // the client keeps its place, but Next passes over it

	// Remind is set for a reader that claims pending entries. It receives a time at which the client can be served although no command has
	// created a value. An earlier reminder may have become void.
	Remind func(at cache.Millis)

	number uint64
	group  []byte // the reader's group of consumers; nil: it has none, or claims pending entries
}

// like reports whether two clients wait for the same new entries of one group, so that both can be served or neither.
func (p *Place[C]) like(o *Place[C]) bool {
	return p.group != nil && o != nil && o.group != nil && bytes.Equal(p.group, o.group) &&
		slices.EqualFunc(p.Keys, o.Keys, func(a, b cache.Key) bool { return bytes.Equal(a.Bytes, b.Bytes) })
}

// Len returns the number of clients.
func (q *Queues[C]) Len() int { return q.len }

// Join adds a client to the end of the queues of its keys.
func (q *Queues[C]) Join(p *Place[C]) {
	if q.byHash == nil {
		q.byHash = map[uint64][]*Queue[C]{}
	}
	q.len++
	q.came++
	p.number = q.came
	if p.Reader != nil && p.Remind == nil {
		p.group = p.Reader.ConsumerGroup()
	}
	for i := range p.Keys {
		k := &p.Keys[i]
		at := q.find(p.DB, k)
		if at == nil {
			at = &Queue[C]{db: p.DB, key: *k}
			at.key.Bytes = bytes.Clone(k.Bytes)
			q.byHash[k.Hash] = append(q.byHash[k.Hash], at)
		}
		if n := len(at.places); n == 0 || at.places[n-1] != p { // the command may name a key twice
			at.places = append(at.places, p)
			at.count(p, 1)
		}
	}
}

// count updates the queue's counters for a place that joins it, or leaves it if sign is -1.
func (at *Queue[C]) count(p *Place[C], sign int) {
	if p.Reader != nil {
		at.readers += sign
	}
	if p.Remind != nil {
		at.claimers += sign
	}
}

// remove deletes a place, if the queue has it. Most clients leave from the front, so it shifts the earlier places
// rather than the later ones.
func (at *Queue[C]) remove(p *Place[C]) {
	i := slices.Index(at.places, p)
	if i < 0 {
		return
	}
	copy(at.places[1:], at.places[:i])
	at.places[0] = nil
	at.places = at.places[1:]
	at.count(p, -1)
}

func (q *Queues[C]) find(db int, k *cache.Key) *Queue[C] {
	for _, at := range q.byHash[k.Hash] {
		if at.db == db && bytes.Equal(at.key.Bytes, k.Bytes) {
			return at
		}
	}
	return nil
}

// Leave removes a client from all queues.
func (q *Queues[C]) Leave(p *Place[C]) {
	q.len--
	for i := range p.Keys {
		k := &p.Keys[i]
		at := q.find(p.DB, k)
		if at == nil {
			continue // the command names the key twice
		}
		at.remove(p)
		if len(at.places) > 0 {
			continue
		}
		if all := q.byHash[k.Hash]; len(all) > 1 {
			q.byHash[k.Hash] = slices.DeleteFunc(all, func(other *Queue[C]) bool { return other == at })
		} else {
			delete(q.byHash, k.Hash)
		}
	}
}

// Each calls f for all clients, in the order in which they came. f may let clients leave.
func (q *Queues[C]) Each(f func(*Place[C])) {
	var all []*Place[C]
	for _, at := range q.sorted() {
		all = append(all, at.places...)
	}
	slices.SortFunc(all, func(a, b *Place[C]) int { return cmp.Compare(a.number, b.number) })
	for _, p := range slices.Compact(all) {
		f(p)
	}
}

// sorted returns all queues in the order of their first clients.
func (q *Queues[C]) sorted() (all []*Queue[C]) {
	for _, some := range q.byHash {
		all = append(all, some...)
	}
	slices.SortFunc(all, func(a, b *Queue[C]) int {
		return cmp.Or(cmp.Compare(a.places[0].number, b.places[0].number), cmp.Compare(a.db, b.db), bytes.Compare(a.key.Bytes, b.key.Bytes))
	})
	return all
}

// Concerns reports whether a call may give a value to a key for which a client waits.
func (q *Queues[C]) Concerns(c *cache.Call) bool {
	// A script from a log has the general row of its command, which has no flag Write.
	if q.len == 0 || c.Cmd.Flags&cache.Write == 0 && c.Cmd.Scope != cache.ScopeScript {
		return false
	}
	for i := range c.Keys {
		if q.byHash[c.Keys[i].Hash] != nil {
			return true
		}
	}
	return writesAnyKey(c)
}

// writesAnyKey reports whether a write may change keys that it does not name.
func writesAnyKey(c *cache.Call) bool {
	return c.Cmd.Scope == cache.ScopeAll || c.Cmd.Undeclared || c.Roamed || c.Cmd.Name == cache.ClearShard.Name
}

// Filled appends to list the queues for which a call that has just run has created a value. They are in the order in which
// their clients have to be served. It skips the queues that it has already put into list, so a caller that is still
// extending list must replace the queues that it has served with nil.
func (q *Queues[C]) Filled(space *cache.Space, c *cache.Call, list []*Queue[C]) []*Queue[C] {
	if !q.Concerns(c) {
		return list
	}
	add := func(some []*Queue[C]) {
		for _, at := range some {
			at.remind(space, c.Now)
			listed := at.listedAt < len(list) && list[at.listedAt] == at
			if !listed && at.next(space, c.Now) != nil {
				at.listedAt, list = len(list), append(list, at)
			}
		}
	}
	for i := range c.Keys {
		add(q.byHash[c.Keys[i].Hash])
	}
	if writesAnyKey(c) {
		add(q.sorted())
	}
	return list
}

// remind tells the clients that claim pending entries of the key when they can do so.
func (at *Queue[C]) remind(space *cache.Space, now cache.Millis) {
	if at.claimers == 0 {
		return
	}
	for _, p := range at.places {
		if p.Remind != nil {
			p.remind(space, at.numberIn(p), now)
		}
	}
}

// remind calls Remind if there is a time at which the client can claim an entry of one of its keys.
func (p *Place[C]) remind(space *cache.Space, key int, now cache.Millis) {
	if at, ok := space.ClaimableAt(p.Reader, key, now); ok {
		p.Remind(at)
	}
}

// Plan calls Remind, if it is set, for a client that has just found nothing to claim at a time.
func (p *Place[C]) Plan(space *cache.Space, now cache.Millis) {
	for key := 0; p.Remind != nil && key < len(p.Keys); key++ {
		p.remind(space, key, now)
	}
}

// next returns the first client that can pop a value from the key now, or nil.
func (at *Queue[C]) next(space *cache.Space, now cache.Millis) *Place[C] {
	kind, ok := space.KindOf(at.db, &at.key, now)
	if !ok && at.readers == 0 { // only a reader can be served without a value: it gets an error
		return nil
	}
	var passed *Place[C] // the last client that cannot
	for _, p := range at.places {
		if p.Away || p.like(passed) {
			continue
		}
		if p.Reader == nil && ok && p.Kind == kind || p.Reader != nil && at.reads(p, space, now) {
			return p
		}
		passed = p
	}
	return nil
}

// reads reports whether a client that reads streams can be served now.
func (at *Queue[C]) reads(p *Place[C], space *cache.Space, now cache.Millis) bool {
	ready, fault := space.Ready(p.Reader, at.readyIn(p, space, now), now)
	return ready && (fault != "" || !at.served(p))
}

// served reports whether another client of the same group of consumers is away: it gets the new entries.
func (at *Queue[C]) served(p *Place[C]) bool {
	return slices.ContainsFunc(at.places, func(o *Place[C]) bool { return o.Away && o.Reader != nil && o.Reader.SameGroup(p.Reader) })
}

// First returns the first client that waits until a key has a value of one of the types, and the number of this key among the
// client's. It leaves out clients that only read the value. It does not check whether the key has such a value. It returns nil if no client waits.
func (q *Queues[C]) First(db int, k *cache.Key, kinds []cache.Kind) (p *Place[C], key int) {
	if at := q.find(db, k); at != nil {
		var passed *Place[C]
		for _, p := range at.places {
			if p.Away || !slices.Contains(kinds, p.Kind) || p.like(passed) {
				continue
			}
			if p.Reader == nil || p.Reader.Cmd.Flags&cache.Write != 0 && !at.served(p) {
				return p, at.numberIn(p)
			}
			passed = p
		}
	}
	return nil, 0
}

// numberIn returns the number of the key among those of a client.
func (at *Queue[C]) numberIn(p *Place[C]) int {
	return slices.IndexFunc(p.Keys, func(k cache.Key) bool { return bytes.Equal(k.Bytes, at.key.Bytes) })
}

// readyIn is numberIn for a client that is to be served. XREAD may name the key several times with different ids, and any of them serves it.
func (at *Queue[C]) readyIn(p *Place[C], space *cache.Space, now cache.Millis) int {
	first := at.numberIn(p)
	for key := first + 1; p.Reader != nil && key < len(p.Keys); key++ {
		if !bytes.Equal(p.Keys[key].Bytes, at.key.Bytes) {
			continue
		}
		if ready, _ := space.Ready(p.Reader, first, now); ready {
			break
		}
		first = key
	}
	return first
}

// Before returns the number of clients in front of one.
func (at *Queue[C]) Before(p *Place[C]) int { return slices.Index(at.places, p) }

// Most returns how many clients the key can serve at most: any number of readers, and one other client for each element, but not more of
// these than limit.
func (at *Queue[C]) Most(space *cache.Space, limit int) int {
	return min(space.Elements(at.db, &at.key), limit) + at.readers
}

// Next returns the first client that can pop a value from the key now, and the number of this key among the client's. It
// returns nil if there is none.
func (at *Queue[C]) Next(space *cache.Space, now cache.Millis) (p *Place[C], key int) {
	if p = at.next(space, now); p == nil {
		return nil, 0
	}
	return p, at.readyIn(p, space, now)
}
