package changes

import "hash/crc32"

// fenceBuckets is the number of hash buckets in a Fence. Keys in the same bucket wait for each other's changes.
const fenceBuckets = 1 << 14

// Fence holds the log positions that a standby must have replayed before it may load an origin's keys. An earlier load
// could bring back a row that was already invalidated. With a single position for all keys, every load would wait out
// the standby's lag. The zero value imposes no wait.
type Fence struct {
	all     uint64
	buckets []uint64
}

// Reset sets the position for all keys. After a failover, it may be lower than before.
func (f *Fence) Reset(position uint64) { *f = Fence{all: position} }

// Raise records that keys changed at or before position.
func (f *Fence) Raise(keys [][]byte, position uint64) {
	if f.buckets == nil {
		f.buckets = make([]uint64, fenceBuckets)
	}
	for _, key := range keys {
		f.buckets[bucket(key)] = position
	}
}

// Of returns the position for a key.
func (f *Fence) Of(key []byte) uint64 {
	if f.buckets == nil {
		return f.all
	}
	return max(f.all, f.buckets[bucket(key)])
}

func bucket(key []byte) uint32 { return crc32.ChecksumIEEE(key) % fenceBuckets }
