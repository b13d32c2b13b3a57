package cache

import (
	"slices"
	"strconv"
)

// A node that reads keys of several shards side by side asks afterwards whether they have changed:
//
//	shardstamp shard                                  three numbers, the stamp
//	... the reads ...
//	shardsame shard history count time key [key ...]  how many of the first keys are surely the same as at the stamp
//
// The shard keeps nothing for a reader. It only has a history of its latest changes, from the first stamp on.

// history has the latest changes of the keys of a store.
type history struct {
	id     uint64       // random, so that the stamp of another store or process fits no count
	count  uint64       // of all changes
	hashes [4096]uint64 // of their keys, by count. For a stamp before the oldest, all keys count as changed
}

func (h *history) add(k *Key) {
	h.hashes[h.count%uint64(len(h.hashes))] = k.Hash
	h.count++
}

// since returns the sorted hashes of the keys that have changed after a stamp. h may be nil.
func (h *history) since(id, count uint64) (hashes []uint64, known bool) {
	if h == nil || id != h.id || h.count-count > uint64(len(h.hashes)) {
		return nil, false
	}
	for ; count != h.count; count++ {
		hashes = append(hashes, h.hashes[count%uint64(len(h.hashes))])
	}
	slices.Sort(hashes)
	return hashes, true
}

// inPresent runs a command of Parts with the store of its shard, which must not have split.
func inPresent(run func(*Space, *store, *Call)) func(*Space, *Call) {
	return func(s *Space, c *Call) {
		number, _ := ParseInt(c.Args[1])
		if sh := s.born(int(number)); sh.present() {
			run(s, sh.st, c)
		} else {
			c.Reply.Error(errAbsent)
		}
	}
}

func runShardStamp(_ *Space, st *store, c *Call) {
	if st.history == nil {
		st.history = &history{id: c.Seed}
	}
	c.Reply.Array(3)
	for _, n := range [...]uint64{st.history.id, st.history.count, uint64(c.Now)} {
		c.Reply.BulkString(strconv.FormatUint(n, 10))
	}
}

func runShardSame(s *Space, st *store, c *Call) {
	var stamp [3]uint64
	for i := range stamp {
		stamp[i], _ = strconv.ParseUint(string(c.Args[2+i]), 10, 64)
	}
	changed, known := st.history.since(stamp[0], stamp[1])
	same := 0
	for _, name := range c.Args[2+len(stamp):] {
		k := s.layout.Key(name)
		_, found := slices.BinarySearch(changed, k.Hash)
		if !known || found || !s.Has(&k) || s.expiresBetween(c.DB, &k, Millis(stamp[2]), c.Now) {
			break
		}
		same++
	}
	c.Reply.Int(int64(same))
}

// expiresBetween reports whether a key or one of its fields expires after one time, and up to another.
func (s *Space) expiresBetween(db int, k *Key, from, to Millis) bool {
	return s.Exists(db, k, from) != s.Exists(db, k, to) || s.NextFieldDeadline(db, k, from) <= to
}
