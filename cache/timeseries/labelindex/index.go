// Package labelindex finds time series by their labels.
//
// An [Index] maps each label, with its value, to the series that have it. It is derived from the keys, and is neither
// replicated nor saved.
//
// # Design
//
// The index stores a 64-bit hash of each label instead of its text, so its memory does not depend on the length of the
// labels. It only proposes candidates. A query has to look each one up anyway, because the key may have expired, and
// then compares the real labels. A collision therefore costs a lookup, and never changes a result.
//
// The series of a term are an unordered list, and each series knows its position in all its lists. Adding and removing
// take constant time per label, and a query can take a snapshot of a list with one copy.
package labelindex

import (
	"cmp"
	"math/bits"
	"slices"
)

// Term stands for a label with a value.
type Term uint64

// HasRules is an extra term for the sources of compaction rules.
const HasRules Term = 0

// Hash is a keyed hash function, so that clients cannot choose labels that collide.
type Hash func(text []byte) uint64

// TermOf returns the term for a label.
func TermOf(hash Hash, name, value []byte) Term {
	return Term(bits.RotateLeft64(hash(name), 29) ^ hash(value))
}

// Entry is an indexed series.
type Entry struct {
	Key   string       // never changes, so a query may keep the Entry after its series is gone
	terms []membership // sorted by term
}

// membership is an entry's position in the list of a term.
type membership struct {
	term Term
	at   int
}

// find returns the index in e.terms of a term, and reports whether it is there.
func (e *Entry) find(term Term) (int, bool) {
	return slices.BinarySearchFunc(e.terms, term, func(m membership, t Term) int { return cmp.Compare(m.term, t) })
}

// Has reports whether the series had a term when it was indexed.
func (e *Entry) Has(term Term) bool {
	for _, m := range e.terms {
		if m.term >= term {
			return m.term == term
		}
	}
	return false
}

// Warm reads the memory of some entries, so that the processor waits for all of them at once. The result has no
// meaning, but the caller must store it.
func Warm(entries []*Entry) (sum uint32) {
	for _, e := range entries {
		if sum += uint32(e.terms[0].at); len(e.Key) > 0 {
			sum += uint32(e.Key[0])
		}
	}
	return sum
}

// Index holds the series of one database in one shard. The zero value is empty.
type Index struct {
	entries table[string, *Entry]
	lists   table[Term, []*Entry]
	bytes   int // of the entries and lists, without the tables
}

// The sizes of the parts of an index, in bytes. Those of slots include a Go map's typical spare room.
const (
	entryBytes      = 48 + 8 // including the average padding of the key
	membershipBytes = 16
	pointerBytes    = 8
	entrySlotBytes  = 40
	listSlotBytes   = 52
)

// Len returns the number of series.
func (x *Index) Len() int { return len(x.entries.all) }

// Bytes returns an estimate of the index's memory.
func (x *Index) Bytes() int {
	return x.bytes + x.entries.peak*entrySlotBytes + x.lists.peak*listSlotBytes
}

// List returns the series that have a term, in no particular order. The result is valid until the next change.
func (x *Index) List(term Term) []*Entry { return x.lists.all[term] }

// Set replaces the terms of a series. Without terms, the series is removed. Set reorders terms, but retains neither
// argument.
func (x *Index) Set(key []byte, terms []Term) {
	x.Remove(key)
	if len(terms) == 0 {
		return
	}
	slices.Sort(terms)
	terms = slices.Compact(terms)
	e := &Entry{Key: string(key), terms: make([]membership, len(terms))}
	for i, term := range terms {
		list := x.List(term)
		e.terms[i] = membership{term, len(list)}
		x.replaceList(term, list, append(list, e))
	}
	x.entries.set(e.Key, e)
	x.bytes += e.bytes()
}

// Remove removes a series, if it is indexed.
func (x *Index) Remove(key []byte) {
	e := x.entries.all[string(key)]
	if e == nil {
		return
	}
	for _, m := range e.terms {
		list := x.List(m.term)
		last := len(list) - 1
		moved := list[last]
		i, _ := moved.find(m.term)
		list[m.at], moved.terms[i].at = moved, m.at
		list[last] = nil
		rest := list[:last]
		if len(rest) < cap(rest)/shrinkFactor {
			rest = slices.Clone(rest)
		}
		x.replaceList(m.term, list, rest)
	}
	x.entries.remove(e.Key)
	x.bytes -= e.bytes()
}

func (e *Entry) bytes() int { return entryBytes + len(e.Key) + len(e.terms)*membershipBytes }

func (x *Index) replaceList(term Term, old, list []*Entry) {
	x.bytes -= cap(old) * pointerBytes
	if len(list) == 0 {
		x.lists.remove(term)
		return
	}
	x.bytes += cap(list) * pointerBytes
	x.lists.set(term, list)
}

// shrinkFactor is the ratio of capacity to length at which a list or table is reallocated.
const shrinkFactor = 4

// table is a map that returns its memory when it shrinks, which a Go map does not.
type table[K comparable, V any] struct {
	all  map[K]V
	peak int // the greatest length of all
}

func (t *table[K, V]) set(key K, value V) {
	if t.all == nil {
		t.all = map[K]V{}
	}
	t.all[key] = value
	t.peak = max(t.peak, len(t.all))
}

func (t *table[K, V]) remove(key K) {
	delete(t.all, key)
	if len(t.all)*shrinkFactor >= t.peak {
		return
	}
	old := t.all
	*t = table[K, V]{}
	for key, value := range old {
		t.set(key, value)
	}
}
