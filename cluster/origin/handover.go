package origin

import (
	"slices"
	"time"
)

// Limits on a recording; see Recordings. Beyond them the recording is dropped, and a new leader keeps none of that
// origin's keys.
const (
	RecordingTime     = 15 * time.Second // counted from the last call to Record
	maxRecordingBytes = 4 << 20
)

const (
	keyOverhead = 24 // bytes
	maxTokens   = 16 // tokens per recording; the oldest is dropped
)

// SlotRange identifies an origin's keys in the hash slots [First, End).
type SlotRange struct{ Origin, First, End int }

func (p SlotRange) covers(other SlotRange) bool {
	return p.Origin == other.Origin && p.First <= other.First && other.End <= p.End
}

// Recordings keeps the cache warm across a planned leader change. Only a leader deletes changed keys, so a new leader
// cannot know which notifications the old one handled, and would have to invalidate all followed keys. During a
// handover, each replica therefore records the shard's notifications. Once the old leader vouches that it has handled
// all earlier ones, only the recorded keys may be stale.
//
// Each shard actor has one Recordings. It is empty except during handovers.
type Recordings struct{ all []*recording }

// recording holds the keys of all notifications for a Part since its first Record call. Each call adds a token, which
// identifies one handover attempt.
type recording struct {
	SlotRange
	tokens  []uint64
	until   time.Duration
	vouched bool
	keys    [][]byte
	bytes   int
}

// Record starts a recording for p, or extends the existing one.
func (s *Recordings) Record(p SlotRange, token uint64, now time.Duration) {
	i := slices.IndexFunc(s.all, func(r *recording) bool { return r.SlotRange == p })
	if i < 0 {
		i, s.all = len(s.all), append(s.all, &recording{SlotRange: p})
	}
	r := s.all[i]
	if len(r.tokens) == maxTokens {
		r.tokens = slices.Delete(r.tokens, 0, 1)
	}
	r.tokens, r.until = append(r.tokens, token), now+RecordingTime
}

// Vouch records that p's leader has deleted all keys that changed before the Record call with token.
func (s *Recordings) Vouch(p SlotRange, token uint64) {
	for _, r := range s.all {
		if r.SlotRange == p && slices.Contains(r.tokens, token) {
			r.vouched = true
		}
	}
}

// Changed records a changed key. It does not copy the key, so the caller must not modify it afterwards.
func (s *Recordings) Changed(origin, slot int, key []byte) {
	for _, r := range s.all {
		if r.covers(SlotRange{origin, slot, slot + 1}) {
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

// Suspects returns p's keys that may be stale. After a split, they include the sibling shard's keys. If known is false,
// any key may be stale.
func (s *Recordings) Suspects(p SlotRange) (keys [][]byte, known bool) {
	for _, r := range slices.Backward(s.all) {
		if r.vouched && r.covers(p) {
			return r.keys, true
		}
	}
	return nil, false
}
