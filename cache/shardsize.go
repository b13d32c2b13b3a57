package cache

import "unsafe"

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
