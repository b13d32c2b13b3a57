package changes

import "hash/crc32"

// fenceBuckets is the number of positions in a Fence. Keys in one bucket wait for each other's changes.
const fenceBuckets = 1 << 14

// Fence has the positions in the log that a standby must have replayed before it may load the keys of one line. An
// earlier load would bring back a row whose change has been reported. One position for all keys would make each load
// wait as long as the standby lags. The zero value demands nothing.
type Fence struct {
	all     uint64
	buckets []uint64
}

// Reset sets the position of all keys. It may be lower than before, after a failover.
func (f *Fence) Reset(position uint64) { *f = Fence{all: position} }

// Raise notes that keys have changed before a position.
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
