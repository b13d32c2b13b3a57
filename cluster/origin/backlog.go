package origin

import (
	"bytes"
	"slices"
	"sort"
	"time"
)

// Backlog has the writes that one origin does not have yet, although clients have their replies (write behind), in their order.
// It is a part of the state that a log replicates: the same entries make the same Backlog on each replica.
//
// The writes are numbered. The origin keeps the number of its last write, and moves it in the transaction that stores others. So
// a new leader can continue at any place, and a late transaction of an earlier one changes nothing.
//
// Each leader gives its writes another name, under which the origin counts them from 0. Otherwise new writes could have the numbers of
// old ones that the origin has and the log has lost, in a power failure with fsync everysec or because it was restored from a backup.
type Backlog struct {
	Stored uint64 // number of the last write that the origin has
	Last   uint64 // number of the newest write

	leader  uint64 // as in the last call of Lead
	names   []Name // the first is that of the oldest unsent write
	unsent  []*Owed
	newest  map[string]*Owed // by key
	bytes   int64
	refused []*Owed // the first is the oldest one
	aside   int64   // bytes of refused

	former []formerName // have to be closed before a write is sent: see Part
}

// Name is the name by which an origin knows the writes after a number, up to the next Name.
type Name struct{ Name, After uint64 }

// Owed is a write in a Backlog. It never changes.
type Owed struct {
	Effect
	Number uint64
	At     int64  // when it took effect in the cache
	Joined bool   // it belongs to the same command or transaction as the write before it
	Reason string // of the origin that has refused it

	outdated bool // a refused write: the origin has a newer one of the key
	retried  bool // an unsent write: it was refused before, see Retry
}

// A Backlog keeps so many refused writes, and so many bytes of them. It forgets the oldest ones, but never the newest.
const (
	MostRefused  = 1000
	refusedBytes = 4 << 20
)

// writeBytes is the memory that a write needs beside its key and its value.
const writeBytes = 300

func (u *Owed) size() int64 {
	return int64(writeBytes + 2*len(u.Name) + valueBytes(u.Value, u.Dump, u.Fields) + valueBytes(nil, nil, u.Changed))
}

// NewBacklog returns an empty Backlog.
func NewBacklog() *Backlog { return &Backlog{newest: map[string]*Owed{}} }

// Lead must be called before Add. It gives the writes of a new leader a name. leader is a random number of its own, and place another
// number for each Backlog of a log.
func (b *Backlog) Lead(leader uint64, place int) {
	if leader == b.leader && b.names != nil {
		return
	}
	b.leader = leader
	name := leader ^ (b.Last+1)*0x9e3779b97f4a7c15 ^ uint64(place+1)*0xc2b2ae3d27d4eb4f // the same leader may come back later
	current := 0
	for current+1 < len(b.names) && b.names[current+1].After <= b.Stored {
		current++
	}
	b.names = append(b.names[current:len(b.names):len(b.names)], Name{name, b.Last})
}

// nameOf returns the name of a write, and the number of the last write that has it.
func (b *Backlog) nameOf(number uint64) (n Name, last uint64) {
	last = b.Last
	for _, n = range slices.Backward(b.names) {
		if n.After < number {
			break
		}
		last = n.After
	}
	return n, last
}

// Add adds a write and gives it its number.
func (b *Backlog) Add(u Owed) {
	b.Last++
	u.Number = b.Last
	b.append(&u)
}

func (b *Backlog) append(u *Owed) {
	b.unsent = append(b.unsent, u)
	b.newest[string(u.Name)] = u
	b.bytes += u.size()
}

// Len returns the number of unsent writes.
func (b *Backlog) Len() int { return len(b.unsent) }

// First returns the oldest unsent write, or nil.
func (b *Backlog) First() *Owed {
	if len(b.unsent) == 0 {
		return nil
	}
	return b.unsent[0]
}

// Unsent returns the unsent writes from one number to another.
func (b *Backlog) Unsent(from, to uint64) []*Owed { return b.unsent[b.Until(from-1):b.Until(to)] }

// Bytes returns the memory of the unsent writes.
func (b *Backlog) Bytes() int64 { return b.bytes }

// RefusedBytes returns the memory of the refused writes.
func (b *Backlog) RefusedBytes() int64 { return b.aside }

// Oldest returns the time of the oldest unsent write; 0: there is none.
func (b *Backlog) Oldest() int64 {
	if len(b.unsent) == 0 {
		return 0
	}
	return b.unsent[0].At
}

// Newest returns the newest unsent write of a key, or nil. b may be nil.
func (b *Backlog) Newest(key []byte) *Owed {
	if b == nil {
		return nil
	}
	return b.newest[string(key)]
}

// Find returns the result of a load if the origin does not have the newest value of the key yet. Then nobody may ask the origin. lifetimes
// reports whether the origin knows when its keys expire. b may be nil.
func (b *Backlog) Find(key []byte, now int64, lifetimes bool) (found Found, ok bool) {
	u := b.Newest(key)
	if u == nil {
		return Found{}, false
	}
	found = Found{Exists: !u.Delete, Value: u.Value, Fields: u.Fields}
	if u.Fields == nil {
		found.Dump = u.Dump
	}
	if u.Deadline != 0 && (!u.Keep || lifetimes || u.namesDeadline()) {
		found.Firm = !lifetimes
		found.TTL = time.Duration(u.Deadline-now) * time.Millisecond
		found.Exists = found.Exists && found.TTL > 0
	}
	return found, true
}

// Arrived removes all writes up to a number, because the origin has them. It returns those whose keys have no newer one.
func (b *Backlog) Arrived(number uint64) (last []*Owed) {
	b.Stored = max(b.Stored, number)
	b.former = nil // a Sender reports no arrival before it has closed them
	b.overtake(b.unsent[:b.Until(number)])
	return b.cut(b.Until(number))
}

// Until returns the number of unsent writes up to a number.
func (b *Backlog) Until(number uint64) int {
	return sort.Search(len(b.unsent), func(i int) bool { return b.unsent[i].Number > number })
}

// cut removes the first n writes.
func (b *Backlog) cut(n int) (last []*Owed) {
	for _, u := range b.unsent[:n] {
		b.bytes -= u.size()
		if b.newest[string(u.Name)] == u {
			delete(b.newest, string(u.Name))
			last = append(last, u)
		}
	}
	clear(b.unsent[:n])
	b.unsent = b.unsent[n:]
	if len(b.unsent) == 0 {
		b.unsent = nil
	}
	return last
}

// Refuse sets the writes from one number to another aside, because the origin has refused them. They are the first ones. It returns
// those whose keys have no newer one.
func (b *Backlog) Refuse(from, to uint64, reason string) (last []*Owed) {
	if len(b.unsent) == 0 || b.unsent[0].Number != from {
		return nil // an earlier leader has reported the same
	}
	n := b.Until(to)
	for _, u := range b.unsent[:n] {
		aside := *u
		aside.Reason, aside.outdated, aside.retried = reason, u.retried && b.overtaken(u, to), false
		b.setAside(&aside)
	}
	for _, u := range b.unsent[:n] {
		if b.Newest(u.Name).Number > to {
			b.passOn(u, n)
		}
	}
	return b.cut(n)
}

// passOn adds the fields of a refused write to the next write of its key from a place on. The value in the cache contains both, so the
// origin has to store both or refuse both.
func (b *Backlog) passOn(refused *Owed, from int) {
	at := from + slices.IndexFunc(b.unsent[from:], func(u *Owed) bool { return bytes.Equal(u.Name, refused.Name) })
	old := b.unsent[at]
	if !old.Partial || old.Delete {
		return
	}
	next := *old
	next.Partial, next.Changed = refused.Partial, nil
	if next.Partial {
		next.Changed = slices.Concat(old.Changed, slices.DeleteFunc(slices.Clone(refused.Changed), old.Changes))
	}
	b.unsent[at] = &next
	b.bytes += next.size() - old.size()
	if b.Newest(old.Name) == old {
		b.newest[string(old.Name)] = &next
	}
}

func (b *Backlog) setAside(u *Owed) {
	b.refused = append(b.refused, u)
	b.aside += u.size()
	for len(b.refused) > MostRefused || b.aside > refusedBytes && len(b.refused) > 1 {
		b.aside -= b.refused[0].size()
		b.refused[0] = nil
		b.refused = b.refused[1:]
	}
}

// Refused returns the writes that the origin has refused. They have their old numbers.
func (b *Backlog) Refused() []*Owed { return b.refused }

// Forget removes a refused write and returns it, or nil if there is none with this number.
func (b *Backlog) Forget(number uint64) *Owed {
	at := slices.IndexFunc(b.refused, func(u *Owed) bool { return u.Number == number })
	if at < 0 {
		return nil
	}
	u := b.refused[at]
	b.aside -= u.size()
	b.refused = slices.Delete(slices.Clone(b.refused), at, at+1)
	return u
}

// Clone returns a copy from which a snapshot can append records while the Backlog changes. Its other methods do not work.
func (b *Backlog) Clone() *Backlog {
	return &Backlog{Stored: b.Stored, Last: b.Last, leader: b.leader, names: slices.Clone(b.names), unsent: slices.Clone(b.unsent), refused: slices.Clone(b.refused),
		former: b.former}
}
