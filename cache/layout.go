package cache

import (
	"errors"
	"fmt"
	"sync/atomic"
)

// Millis is a Unix time in milliseconds. 0 means none.
type Millis = int64

// Limits of a Layout.
const (
	MaxShards    = slots   // each shard has at least one slot
	MaxDatabases = 1 << 16 // limits the table of databases in each shard; Redis has no limit
)

// Layout says how the keyspace is divided. Its fields never change, and all replicas have the same one. With another
// number of shards or another hash key a replica would have another order of SCAN, and cursors of other replicas
// would be invalid there.
type Layout struct {
	Shards    int       // S, 1..16384: number of first shards, which are ranges of slots
	Owners    int       // A, 1..S: number of shard actors; shard s belongs to owner s mod A
	Databases int       // number of databases
	HashKey   [2]uint64 // random key of the hash that places items in pages; see hash for its secrecy
	Spread    *Spread   // the keys that have their usual slots; nil: all

	splits *atomic.Pointer[partition] // see Fork
}

// Validate reports all faults at once.
func (l *Layout) Validate() error {
	var faults []error
	if l.Shards < 1 || l.Shards > MaxShards {
		faults = append(faults, fmt.Errorf("shards is %d; want 1..%d", l.Shards, MaxShards))
	}
	if l.Owners < 1 || l.Owners > l.Shards {
		faults = append(faults, fmt.Errorf("owners is %d; want 1..%d, the number of shards", l.Owners, l.Shards))
	}
	if l.Databases < 1 || l.Databases > MaxDatabases {
		faults = append(faults, fmt.Errorf("databases is %d; want 1..%d", l.Databases, MaxDatabases))
	}
	return errors.Join(faults...)
}

// Shard returns the present shard of a slot. First shard s of S has the slots from s*16384/S to (s+1)*16384/S - 1, both
// rounded down. No search is needed, because slot >= floor(s*16384/S) is equivalent to (slot+1)*S > s*16384.
func (l *Layout) Shard(slot int) int {
	if p := l.partition(); p != nil {
		return int(p.finest[((slot+1)*len(p.finest)-1)>>slotBits])
	}
	return ((slot+1)*l.Shards - 1) >> slotBits
}

// Owner returns the number of the shard actor that owns a shard. Children stay with the owner of their parent,
// whose slabs have their records.
func (l *Layout) Owner(shard int) int { return int(uint32(l.firstAncestor(shard)) % uint32(l.Owners)) }

// firstAncestor returns the first shard that has the slots of a shard.
func (l *Layout) firstAncestor(shard int) int {
	if shard < l.Shards {
		return shard
	}
	return ((l.FirstSlot(shard)+1)*l.Shards - 1) >> slotBits
}

// Key computes the hash and the shard of a key. The session does this once for each key of a command.
func (l *Layout) Key(b []byte) (k Key) {
	l.SetKey(&k, b)
	return k
}

// SetKey is Key with the result in place. The copy of a Key that has just been written stalls the processor.
func (l *Layout) SetKey(k *Key, b []byte) {
	k.Bytes, k.awaited, k.edit = b, false, notEdited
	k.Hash = hash(b, l.HashKey)
	slot := l.Slot(k.Bytes)
	k.Shard, k.endSlot = int32(l.Shard(slot)), int16(slot+1)
}

// Key is a key with its hash and shard. Bytes alias the read buffer.
type Key struct {
	Bytes []byte
	Hash  uint64 // the upper half selects the page and the order of SCAN, the lower half is the tag within the page
	Shard int32  // when the key was computed; a Space also finds the item if that shard has split, or is not born

	endSlot int16 // the slot + 1; 0 if the key is not from Layout.Key, and then Shard must be a first one
	awaited bool  // the call has had to wait for its origin: see Space.Awaits
	edit    mapEdit
}

func (k *Key) slot(l *Layout) int {
	if k.endSlot == 0 {
		return l.Slot(k.Bytes)
	}
	return int(k.endSlot - 1)
}
