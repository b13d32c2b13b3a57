package freshness

import (
	"slices"
	"time"
)

// Limits of a recording. Beyond them it is dropped, so a new leader keeps no key of its origin.
const (
	RecordingTime     = 15 * time.Second // after its last Record
	maxRecordingBytes = 4 << 20
)

const (
	keyOverhead = 24 // bytes
	maxTokens   = 16 // of one recording; it forgets the oldest one
)

// Part names the keys of an origin in the hash slots from First up to, but without, End.
type Part struct{ Origin, First, End int }

func (p Part) covers(other Part) bool {
	return p.Origin == other.Origin && p.First <= other.First && other.End <= p.End
}

// Recordings spares a planned change of the leader a cold cache. Only a leader deletes the keys that notices name, so a
// new leader cannot know which notices the old one has handled, and would have to invalidate all followed keys. During
// a handover each replica therefore records the notices of the shard. When the old leader vouches that it has handled
// all earlier ones, only the recorded keys may be old.
//
// Each shard actor has one Recordings. It is empty except during handovers.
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

// Record begins a recording, or extends the life of the one that the part has.
func (s *Recordings) Record(p Part, token uint64, now time.Duration) {
	i := slices.IndexFunc(s.all, func(r *recording) bool { return r.Part == p })
	if i < 0 {
		i, s.all = len(s.all), append(s.all, &recording{Part: p})
	}
	r := s.all[i]
	if len(r.tokens) == maxTokens {
		r.tokens = slices.Delete(r.tokens, 0, 1)
	}
	r.tokens, r.until = append(r.tokens, token), now+RecordingTime
}

// Vouch notes that the leader of a part has deleted all keys that changed before the Record with a token.
func (s *Recordings) Vouch(p Part, token uint64) {
	for _, r := range s.all {
		if r.Part == p && slices.Contains(r.tokens, token) {
			r.vouched = true
		}
	}
}

// Changed records a notice. The memory of the key must not change.
func (s *Recordings) Changed(origin, slot int, key []byte) {
	for _, r := range s.all {
		if r.covers(Part{origin, slot, slot + 1}) {
			r.keys = append(r.keys, key)
			r.bytes += len(key) + keyOverhead
		}
	}
	s.all = slices.DeleteFunc(s.all, func(r *recording) bool { return r.bytes > maxRecordingBytes })
}

// ChangedAll drops the recordings of an origin.
func (s *Recordings) ChangedAll(origin int) {
	s.all = slices.DeleteFunc(s.all, func(r *recording) bool { return r.Origin == origin })
}

// Expire drops the recordings that are too old.
func (s *Recordings) Expire(now time.Duration) {
	s.all = slices.DeleteFunc(s.all, func(r *recording) bool { return r.until <= now })
}

// Suspects returns the keys of a part that may be old. After a split, those of its sibling are among them. If known is
// false, any key may be old.
func (s *Recordings) Suspects(p Part) (keys [][]byte, known bool) {
	for _, r := range slices.Backward(s.all) {
		if r.vouched && r.covers(p) {
			return r.keys, true
		}
	}
	return nil, false
}
