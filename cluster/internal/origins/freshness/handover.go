package freshness

import (
	"slices"
	"time"
)

// Limits of a trail. Beyond them it is dropped, so a new leader keeps no key of its line.
const (
	RecordingTime      = 15 * time.Second // after its last Record
	mostRecordingBytes = 4 << 20
)

const (
	keyOverhead = 24 // bytes
	mostTokens  = 16 // of one trail; it forgets the oldest one
)

// Part names the keys of a line in the hash slots from First up to, but without, End.
type Part struct{ Origin, First, End int }

func (p Part) covers(other Part) bool {
	return p.Origin == other.Origin && p.First <= other.First && other.End <= p.End
}

// Recordings has the notices that one shard actor records during handovers. At all other times it is empty.
type Recordings struct{ all []*recording }

// recording has all notices for a part since the first of its tokens.
type recording struct {
	Part
	tokens  []uint64
	until   time.Duration
	vouched bool
	keys    [][]byte
	bytes   int
}

// Record begins a trail, or extends the life of the one that the part has.
func (t *Recordings) Record(p Part, token uint64, now time.Duration) {
	i := slices.IndexFunc(t.all, func(r *recording) bool { return r.Part == p })
	if i < 0 {
		i, t.all = len(t.all), append(t.all, &recording{Part: p})
	}
	r := t.all[i]
	if len(r.tokens) == mostTokens {
		r.tokens = slices.Delete(r.tokens, 0, 1)
	}
	r.tokens, r.until = append(r.tokens, token), now+RecordingTime
}

// Vouch notes that the leader of a part has deleted all keys that changed before the Record with a token.
func (t *Recordings) Vouch(p Part, token uint64) {
	for _, r := range t.all {
		if r.Part == p && slices.Contains(r.tokens, token) {
			r.vouched = true
		}
	}
}

// Changed records a notice. The memory of the key must not change.
func (t *Recordings) Changed(line, slot int, key []byte) {
	for _, r := range t.all {
		if r.covers(Part{line, slot, slot + 1}) {
			r.keys = append(r.keys, key)
			r.bytes += len(key) + keyOverhead
		}
	}
	t.all = slices.DeleteFunc(t.all, func(r *recording) bool { return r.bytes > mostRecordingBytes })
}

// ChangedAll drops the trails of a line.
func (t *Recordings) ChangedAll(line int) {
	t.all = slices.DeleteFunc(t.all, func(r *recording) bool { return r.Origin == line })
}

// Expire drops the trails that are too old.
func (t *Recordings) Expire(now time.Duration) {
	t.all = slices.DeleteFunc(t.all, func(r *recording) bool { return r.until <= now })
}

// Suspects returns the keys of a part that may be old. After a split, those of its sibling are among them. If known is
// false, any key may be old.
func (t *Recordings) Suspects(p Part) (keys [][]byte, known bool) {
	for _, r := range slices.Backward(t.all) {
		if r.vouched && r.covers(p) {
			return r.keys, true
		}
	}
	return nil, false
}
