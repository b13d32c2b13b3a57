// Package keyorder keeps a hash table's keys in a second order that is the same on all replicas.
//
// The table itself is ordered by a hash that each process keeps secret. An [Index] maps positions in the shared order
// to those hashes, using about 16 bytes per key. It is a list of sorted chunks, so an update moves at most one chunk's
// entries and the list.
package keyorder

import (
	"cmp"
	"slices"
	"sort"
)

// Entry represents one key. Different keys may have the same Position.
type Entry struct {
	Position     uint32
	upper, lower uint32 // halves of the hash; a uint64 would add padding
}

// NewEntry returns the entry for a key with the given position and hash.
func NewEntry(position uint32, hash uint64) Entry {
	return Entry{position, uint32(hash >> 32), uint32(hash)}
}

// Hash returns the hash that the table uses to find the key.
func (e Entry) Hash() uint64 { return uint64(e.upper)<<32 | uint64(e.lower) }

func compare(a, b Entry) int {
	if a.Position != b.Position {
		return cmp.Compare(a.Position, b.Position)
	}
	return cmp.Compare(a.Hash(), b.Hash())
}

const (
	// chunkEntries is a chunk's capacity. Add splits a full chunk, and Remove merges a chunk with the next one if
	// together they would be at most half full.
	chunkEntries = 128
	chunkBytes   = 12*chunkEntries + 40
)

// Index is a sorted multiset of entries.
type Index struct{ chunks []chunk }

// chunk is a sorted run of entries. It is never empty.
type chunk struct {
	entries []Entry
	last    Entry // a copy, so that searching for a chunk reads only the chunk list
}

func newChunk(entries []Entry) chunk {
	return chunk{append(make([]Entry, 0, chunkEntries), entries...), entries[len(entries)-1]}
}

// New returns an index of the entries. It sorts the slice in place.
func New(entries []Entry) *Index {
	slices.SortFunc(entries, compare)
	x := &Index{}
	for part := range slices.Chunk(entries, chunkEntries*7/8) {
		x.chunks = append(x.chunks, newChunk(part))
	}
	return x
}

// Bytes returns the index's memory usage.
func (x *Index) Bytes() int { return len(x.chunks) * chunkBytes }

// find returns the chunk and offset of the first entry that is at least e, or the end of the last chunk.
func (x *Index) find(e Entry) (n, i int) {
	n = sort.Search(len(x.chunks)-1, func(n int) bool { return compare(x.chunks[n].last, e) >= 0 })
	i, _ = slices.BinarySearchFunc(x.chunks[n].entries, e, compare)
	return n, i
}

// Add adds an entry.
func (x *Index) Add(e Entry) {
	if len(x.chunks) == 0 {
		x.chunks = append(x.chunks, newChunk([]Entry{e}))
		return
	}
	n, i := x.find(e)
	entries := slices.Insert(x.chunks[n].entries, i, e)
	if len(entries) == chunkEntries {
		x.chunks = slices.Insert(x.chunks, n+1, newChunk(entries[chunkEntries/2:]))
		entries = entries[:chunkEntries/2]
	}
	x.chunks[n] = chunk{entries, entries[len(entries)-1]}
}

// Remove removes an entry, which must be in the index.
func (x *Index) Remove(e Entry) {
	n, i := x.find(e)
	entries := slices.Delete(x.chunks[n].entries, i, i+1)
	if n+1 < len(x.chunks) && len(entries)+len(x.chunks[n+1].entries) <= chunkEntries/2 {
		entries = append(entries, x.chunks[n+1].entries...)
		x.chunks = slices.Delete(x.chunks, n+1, n+2)
	}
	if len(entries) == 0 {
		x.chunks = slices.Delete(x.chunks, n, n+1)
		return
	}
	x.chunks[n] = chunk{entries, entries[len(entries)-1]}
}

// Cursor reads an index in ascending order. It is valid until the index changes.
type Cursor struct {
	entries []Entry
	chunks  []chunk // the remaining chunks
}

// From returns a cursor at the first entry at or after position.
func (x *Index) From(position uint32) Cursor {
	if len(x.chunks) == 0 {
		return Cursor{}
	}
	n, i := x.find(Entry{Position: position})
	return Cursor{x.chunks[n].entries[i:], x.chunks[n+1:]}
}

// End is greater than every position.
const End = 1 << 32

// Position returns the position of the next entry, or End.
func (c *Cursor) Position() uint64 {
	if len(c.entries) == 0 {
		return End
	}
	return uint64(c.entries[0].Position)
}

// Take returns the next entry, which must exist.
func (c *Cursor) Take() Entry {
	e := c.entries[0]
	c.entries = c.entries[1:]
	if len(c.entries) == 0 && len(c.chunks) > 0 {
		c.entries, c.chunks = c.chunks[0].entries, c.chunks[1:]
	}
	return e
}
