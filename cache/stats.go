package cache

import (
	"slices"
	"unsafe"
)

// Stats has the counters and sizes of a Space. Sizes are in bytes.
type Stats struct {
	Databases []DatabaseStats // by number

	Hits, Misses uint64
	Expired      uint64 // items deleted after their deadline
	Evicted      uint64 // items evicted
	Changes      uint64 // number of times that an item was created, changed or deleted

	ExpiredFields uint64 // fields of hashes deleted after their deadline

	Pages     int    // pages of 128 places
	Splits    uint64 // pages split in two
	Merges    uint64 // pairs of pages merged
	Reordered uint64 // pages reordered: see dict.reorder

	SlabBytes int    // allocated for records
	SlabUsed  int    // the part of SlabBytes in cells that hold a record
	Chunks    int    // number of chunks that make up SlabBytes
	Moved     uint64 // records moved to empty a chunk
	Blobs     int    // large keys and values
	BlobBytes int    // memory of the blobs; a blob that several keys share counts for each key

	TableBytes int // pages, deadlines, directories, dictionaries and the history of LHD, as far as Used counts them
	IndexBytes int // contents of search indexes
	Bytes      int // all memory
	Used       int // the memory in use: see Space.Used

	Compression CompressionStats
}

// DatabaseStats has the counters of one database.
type DatabaseStats struct {
	Keys    int
	Expires int // keys with a deadline

	ExpiringHashes int // hashes in which a field has a deadline

	deadlines deadlineSum
}

// AverageTTL returns the mean time to live of the keys with a deadline.
func (d *DatabaseStats) AverageTTL(now Millis) Millis {
	if d.Expires == 0 {
		return 0
	}
	return max(0, d.deadlines.mean(d.Expires)-now)
}

// Stats collects the counters. Databases counts only the keys in the shards of the view. The cost grows with the number of
// shards and databases, not of keys.
func (s *Space) Stats() (t Stats) {
	s.ReadStats(&t)
	return t
}

// ReadStats is Stats without an allocation: it overwrites t, and reuses its Databases.
func (s *Space) ReadStats(t *Stats) {
	*t = Stats{Databases: slices.Grow(t.Databases[:0], s.layout.Databases)[:s.layout.Databases]}
	clear(t.Databases)
	for _, st := range s.stores {
		t.Hits += st.hits
		t.Misses += st.misses
		t.Expired += st.expired
		t.ExpiredFields += st.expiredFields
		t.Evicted += st.evicted
		t.Changes += st.changes
		t.Pages += st.pages.live
		t.Splits += st.splits
		t.Merges += st.merges
		t.Reordered += st.reordered
		x := st.annexed()
		t.SlabBytes += st.slabs.Allocated + x.allocated
		t.SlabUsed += st.slabs.Used + x.used
		chunks, _ := st.slabs.Chunks()
		t.Chunks += chunks + x.chunks
		t.Moved += st.slabs.Moved
		t.Blobs += st.blobs.live + x.blobs
		t.BlobBytes += st.blobBytes + x.blobBytes
		t.TableBytes += st.tableBytes() - st.uncountedReserve() + st.historyBytes()
		t.Bytes += st.uncountedReserve()
		if z := st.compression; z != nil {
			t.Bytes += z.warm.outside
		}
		t.IndexBytes += st.indexBytes()
		for _, d := range st.dicts {
			if d.shard == nil || !s.shows(d.shard.number) { // it is unused, or not part of the view
				continue
			}
			db := &t.Databases[d.db]
			db.Keys += d.keys
			db.Expires += d.expires
			db.ExpiringHashes += d.expiringHashes
			db.deadlines.addAll(d.deadlines)
		}
	}
	t.Used, t.Compression = s.Used(), s.Compressed()
	t.TableBytes += t.Compression.DictionaryBytes
	t.Bytes += t.SlabBytes + t.BlobBytes + t.TableBytes + t.IndexBytes
}

// Add adds the counters of other shards. Both have the same number of databases.
func (t *Stats) Add(o *Stats) {
	for i, db := range o.Databases {
		t.Databases[i].Keys += db.Keys
		t.Databases[i].Expires += db.Expires
		t.Databases[i].ExpiringHashes += db.ExpiringHashes
		t.Databases[i].deadlines.addAll(db.deadlines)
	}
	t.Hits += o.Hits
	t.Misses += o.Misses
	t.Expired += o.Expired
	t.ExpiredFields += o.ExpiredFields
	t.Evicted += o.Evicted
	t.Changes += o.Changes
	t.Pages += o.Pages
	t.Splits += o.Splits
	t.Merges += o.Merges
	t.Reordered += o.Reordered
	t.SlabBytes += o.SlabBytes
	t.SlabUsed += o.SlabUsed
	t.Chunks += o.Chunks
	t.Moved += o.Moved
	t.Blobs += o.Blobs
	t.BlobBytes += o.BlobBytes
	t.TableBytes += o.TableBytes
	t.IndexBytes += o.IndexBytes
	t.Bytes += o.Bytes
	t.Used += o.Used
	t.Compression.add(o.Compression)
}

// Counts has the figures of a Space that are cheap enough to be measured all the time.
type Counts struct{ Hits, Misses, Expired, Evicted, Keys uint64 }

// Counts returns the same numbers as Stats, without the cost of Stats.
func (s *Space) Counts() (c Counts) {
	for _, st := range s.stores {
		c.Hits += st.hits
		c.Misses += st.misses
		c.Expired += st.expired
		c.Evicted += st.evicted
		for _, d := range st.dicts {
			if d.shard != nil && s.shows(d.shard.number) {
				c.Keys += uint64(d.keys)
			}
		}
	}
	return c
}

// Changes returns Stats.Changes without the cost of Stats.
func (s *Space) Changes() (n uint64) {
	for _, st := range s.stores {
		n += st.changes
	}
	return n
}

// bytes returns the memory of a store.
func (st *store) bytes() int {
	x := st.annexed()
	return st.slabs.Allocated + x.allocated + st.blobBytes + x.blobBytes + st.tableBytes()
}

// tableBytes returns the memory of a store without records and blobs.
func (st *store) tableBytes() int {
	n := st.pages.bytes() + st.deadlines.bytes() + st.blobs.bytes() + st.containers.cells.bytes() + st.dirBytes
	n += len(st.firm) * firmPlacesBytes
	n += len(st.heads) * headBlock * int(unsafe.Sizeof(head{})+unsafe.Sizeof(Millis(0)))
	n += len(st.fieldMinima) * headBlock * int(unsafe.Sizeof(Millis(0)))
	n += 8*(cap(st.heads)+cap(st.minima)+cap(st.dicts)+len(st.shards)) + len(st.dicts)*int(unsafe.Sizeof(dict{}))
	n += st.slabs.Overhead() + st.annexed().tables
	return n
}

// The tables of each owner have a reserve of some 30 KB, which no eviction frees. With hundreds of owners, the reserves
// alone would fill a small maxmemory for good. So together they count for a quarter of it at most.
const (
	reservePart  = 4
	leastReserve = 256 << 10 // may always count, so that a maxmemory of a few bytes still refuses all writes
)

// uncountedReserve returns the part of tableBytes that used leaves out.
func (st *store) uncountedReserve() int {
	if st.eviction.Limit == 0 {
		return 0
	}
	counted := max(int(st.eviction.Limit)/reservePart, leastReserve) / st.layout.Owners
	return max(0, st.reserveBytes()-counted)
}

// reserveBytes returns the part of tableBytes that does not shrink with the number of items.
func (st *store) reserveBytes() int {
	n := st.pages.idleBytes() + st.deadlines.idleBytes() + st.blobs.idleBytes() + st.containers.cells.idleBytes()
	n += (len(st.heads)*headBlock - st.pages.live) * int(unsafe.Sizeof(head{})+unsafe.Sizeof(Millis(0)))
	n += len(st.fieldMinima) * headBlock * int(unsafe.Sizeof(Millis(0)))
	return n + 8*len(st.shards) + st.slabs.Overhead()
}

// sampledPages is the number of pages from which the size of a dict is estimated. They have some 700 items.
const sampledPages = 8

// firstTableBytes is about the memory that the tables of an owner take for its first key.
const firstTableBytes = 24 << 10

// ShardSize is the estimated memory of a shard, in bytes.
type ShardSize struct {
	Bytes     int64
	Evictable int64 // the part that the policy may evict
}

// EstimateShards adds the memory of all shards of the space's owners to sizes, by shard number. The shards of an
// owner share its memory, so samples of their items decide how that is divided. The sum is exact.
func (s *Space) EstimateShards(sizes []ShardSize) {
	for _, st := range s.stores {
		all, expiring, sum := make([]float64, len(st.dicts)), make([]float64, len(st.dicts)), 0.0
		for i, d := range st.dicts {
			all[i], expiring[i] = d.estimate()
			sum += all[i]
		}
		scale := 1.0
		if sum > 0 && len(st.cleared) == 0 { // otherwise deleted items would count
			tables := st.pages.live*int(unsafe.Sizeof(page{})) + st.deadlines.live*int(unsafe.Sizeof(deadlines{}))
			if l := st.layout; l.Owners > 1 && l.Owners == l.Shards { // another node would begin these tables, too
				tables = min(st.tableBytes(), tables+firstTableBytes)
			}
			scale = float64(st.itemBytes()+st.indexBytes()+tables) / sum
		}
		for i, d := range st.dicts {
			if d.keys == 0 {
				continue
			}
			sh := d.shard
			for sh.number >= len(sizes) { // it was born after the caller made the table
				sh = sh.parent
			}
			size := &sizes[sh.number]
			size.Bytes += int64(all[i] * scale)
			if d.evictable() == d.keys {
				size.Evictable += int64(all[i] * scale)
			} else if d.evictable() > 0 {
				size.Evictable += int64(expiring[i] * scale)
			}
		}
	}
}

// estimate returns the memory of all items, and of those with a deadline, as the first pages suggest. The order of the
// hashes makes these a random sample.
func (d *dict) estimate() (all, expiring float64) {
	if d.keys == 0 {
		return 0, 0
	}
	seen := 0
	for at, pages := 0, 0; at < len(d.dir) && (pages < sampledPages || seen == 0); pages++ {
		pn := d.dir[at]
		at += 1 << (d.depth() - d.st.head(pn).depth)
		for i := range d.st.pages.at(pn).each {
			it := d.item(pn, i)
			bytes := float64(it.memory())
			all, seen = all+bytes, seen+1
			if it.s.meta&metaDeadline != 0 {
				expiring += bytes
			}
		}
	}
	times := float64(d.keys) / float64(seen)
	return all * times, expiring * times
}
