// Package pendingkeys knows which keys the entries of a log may change that a follower has received, but not applied. With
// a lease, the follower answers all other reads by itself: see rule 5 in raft/lease.go.
//
// # Design
//
// A slot has the index of the last entry with one of its keys. So applying an entry frees all its slots with one
// store, where counters would have to be lowered for each key. A collision only costs a round trip. Keys of different
// databases share a slot, which covers MOVE and a script's SELECT.
package pendingkeys

import (
	"hash/crc32"
	"sync/atomic"
)

// slots limits the memory. With as many keys in flight, most reads wait, as they would without a lease.
const slots = 4096

// Keys belongs to one unbroken series of entries. One goroutine writes it, and any other may read it.
type Keys struct {
	applied atomic.Uint64
	last    atomic.Uint64 // index of the last entry
	unknown atomic.Uint64 // index of the last entry that may change any key
	byHash  [slots]atomic.Uint64
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func (k *Keys) slot(key []byte) *atomic.Uint64 {
	return &k.byHash[crc32.Checksum(key, castagnoli)%slots]
}

// Begin notes the next entry. Add or AddAll follow for it.
func (k *Keys) Begin(index uint64) { k.last.Store(index) }

// Add notes that the last entry may change a key.
func (k *Keys) Add(key []byte) { k.slot(key).Store(k.last.Load()) }

// AddAll notes that the entries so far may change any key.
func (k *Keys) AddAll() { k.unknown.Store(k.last.Load()) }

// Applied notes that the state contains the entries up to an index.
func (k *Keys) Applied(index uint64) { k.applied.Store(index) }

// Last returns the index of the last entry.
func (k *Keys) Last() uint64 { return k.last.Load() }

// Empty reports whether all entries are applied.
func (k *Keys) Empty() bool { return k.last.Load() <= k.applied.Load() }

// Has reports whether an entry may still change a key.
func (k *Keys) Has(key []byte) bool {
	return max(k.unknown.Load(), k.slot(key).Load()) > k.applied.Load()
}
