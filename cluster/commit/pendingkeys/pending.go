// Package pendingkeys tracks which keys may be changed by log entries that a follower has received but not yet applied.
// A follower with a lease can serve reads of all other keys locally; see rule 5 in raft/lease.go.
//
// # Design
//
// Keys hash to a fixed number of slots, and each slot holds the index of the last entry that touched it. Applying an
// entry therefore releases all its slots with a single store, whereas counters would have to be decremented for each
// key. A hash collision only costs a round trip. The hash ignores the database, so MOVE and a script's SELECT need no
// special handling.
package pendingkeys

import (
	"hash/crc32"
	"sync/atomic"
)

// slots bounds the memory used. With this many keys in flight, most reads wait, as they would without a lease.
const slots = 4096

// Keys is the set of pending keys for one contiguous run of log entries. It allows one writer and any number of
// concurrent readers.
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

// Begin starts recording the entry at index. Follow it with Add or AddAll.
func (k *Keys) Begin(index uint64) { k.last.Store(index) }

// Add records that the last entry may change key.
func (k *Keys) Add(key []byte) { k.slot(key).Store(k.last.Load()) }

// AddAll records that the entries so far may change any key.
func (k *Keys) AddAll() { k.unknown.Store(k.last.Load()) }

// Applied records that all entries up to index have been applied.
func (k *Keys) Applied(index uint64) { k.applied.Store(index) }

// Last returns the index of the last entry.
func (k *Keys) Last() uint64 { return k.last.Load() }

// Empty reports whether all entries are applied.
func (k *Keys) Empty() bool { return k.last.Load() <= k.applied.Load() }

// Has reports whether an unapplied entry may change key.
func (k *Keys) Has(key []byte) bool {
	return max(k.unknown.Load(), k.slot(key).Load()) > k.applied.Load()
}
