package cache

import (
	"bytes"

	"duva/resp"
)

// expiredAtOnce limits the keys that ExpireAll collects before it deletes them.
const expiredAtOnce = 16 << 10

// ExpireAll deletes all keys and fields of a shard, or of AllShards, whose TTL has ended at a time. Unlike Due it also
// covers shards that this node follows, and it does not pause. marks are those of the deletions.
func (s *Space) ExpireAll(shard int, now Millis, marks Marks) {
	var calls []Call
	var reply resp.Reply
	collect := func(db int, key []byte, _ Millis) {
		key = bytes.Clone(key)
		calls = append(calls, Call{
			Cmd: &ExpireDue, Args: [][]byte{[]byte(ExpireDue.Name), key}, Keys: []Key{s.layout.Key(key)},
			DB: db, Now: now, Marks: marks, Verdict: Accepted, Reply: &reply,
		})
	}
	for {
		for _, st := range s.stores { // deletions move items between pages, so each pass begins anew
			for pn := uint32(0); pn < st.pageEnd && len(calls) < expiredAtOnce; pn++ {
				s.visitDue(st, pn, shard, now, collect)
			}
		}
		if len(calls) == 0 {
			return
		}
		for i := range calls {
			s.Do(&calls[i])
		}
		calls = calls[:0]
		reply.Reset()
	}
}

// visitDue visits the items of a page that have expired or have expired fields, if the page belongs to the shard.
func (s *Space) visitDue(st *store, pn uint32, shard int, now Millis, visit func(int, []byte, Millis)) {
	keys, fields := *st.minimum(pn) <= now, !lives(st.fieldMinimum(pn), now)
	if !keys && !fields {
		return
	}
	if owner := st.owner(pn).shard; owner == nil || shard != AllShards && owner.number != shard {
		return
	}
	if keys {
		st.openDue(pn, now, visit)
	}
	if fields {
		st.openFieldsDue(pn, now, visit)
	}
}
