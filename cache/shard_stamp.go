package cache

import (
	"slices"
	"strconv"
)

// A node that reads keys from several shards concurrently checks afterwards whether they changed:
//
//	shardstamp shard                                  returns the stamp, which is three numbers
//	... the reads ...
//	shardsame shard history count time key [key ...]  returns how many leading keys are certainly unchanged since then
//
// The shard keeps no per-reader state, only a history of its recent changes, which starts with the first stamp.

// history records the most recent changes to a store's keys.
type history struct {
	id     uint64       // random, so that a stamp from another store or process never matches
	count  uint64       // total number of changes
	hashes [4096]uint64 // ring buffer of key hashes; for a stamp older than this, all keys count as changed
}

func (h *history) add(k *Key) {
	h.hashes[h.count%uint64(len(h.hashes))] = k.Hash
	h.count++
}

// since returns the sorted hashes of the keys that have changed since a stamp. known is false if h is nil or doesn't
// cover the stamp.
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

// withShardStore wraps a command's function so that it gets the store of the call's shard. The call fails if the shard
// doesn't exist yet or has split.
func withShardStore(run func(*Space, *store, *Call)) func(*Space, *Call) {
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

// expiresBetween reports whether a key or one of its fields expires in the interval (from, to].
func (s *Space) expiresBetween(db int, k *Key, from, to Millis) bool {
	return s.Exists(db, k, from) != s.Exists(db, k, to) || s.NextFieldDeadline(db, k, from) <= to
}
