package origin

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCallersShareOnlyTheNextBarrier(t *testing.T) {
	var queue BarrierQueue
	for i := range 4 {
		assert.Equal(t, i == 0, queue.Add(BarrierWaiter{Until: time.Hour}, 0))
	}
	for _, want := range []int{1, 3} {
		served, begin := queue.End()
		assert.Len(t, served, want)
		assert.Equal(t, want == 1, begin)
	}
	for now := range time.Duration(1000) {
		queue.Add(BarrierWaiter{Until: now + 3}, now)
	}
	assert.Less(t, len(queue.next), 10, "callers pile up behind a barrier that hangs")
}

func TestLagPurgesBeforeItsLimit(t *testing.T) {
	for name, tt := range map[string]struct {
		err  error
		down bool
		want []int64 // milliseconds
	}{
		"in time":    {},
		"unfollowed": {err: ErrUnfollowed, want: []int64{2750, 5500, 8250}},
		"outage":     {err: ErrUnfollowed, down: true, want: []int64{2750}},
	} {
		var purges []int64
		lag := NewLag(3*time.Second, 0)
		for now := Tick; now <= 10*time.Second; now += Tick {
			probe, purge := lag.Step(now, tt.down)
			if probe {
				lag.Probed(now, tt.err)
			}
			if purge {
				purges = append(purges, now.Milliseconds())
				lag.Purged()
			}
		}
		assert.Equal(t, tt.want, purges, name)
		by, late := lag.Behind(10 * time.Second)
		assert.Equal(t, tt.err != nil, late, name)
		assert.Equal(t, late, by == 9*time.Second, name)
	}
}

func TestOnlyAnUnbrokenTrailIsKnown(t *testing.T) {
	parent, child := SlotRange{1, 0, 100}, SlotRange{1, 50, 100}
	for name, tt := range map[string]struct {
		between func(*Recordings)
		known   bool
	}{
		"another attempt": {func(s *Recordings) { s.Record(parent, 8, 0) }, true},
		"another line":    {func(s *Recordings) { s.ChangedAll(0) }, true},
		"another shard":   {func(s *Recordings) { s.Changed(1, 100, []byte("b")) }, true},
		"a gap":           {func(s *Recordings) { s.ChangedAll(1); s.Record(parent, 8, 0) }, false},
		"too long":        {func(s *Recordings) { s.Changed(1, 0, make([]byte, maxRecordingBytes)) }, false},
		"too old":         {func(s *Recordings) { s.Expire(RecordingTime) }, false},
	} {
		var recordings Recordings
		recordings.Record(parent, 7, 0)
		recordings.Changed(1, 60, []byte("a"))
		tt.between(&recordings)
		_, known := recordings.Suspects(child)
		require.False(t, known, name)

		recordings.Vouch(parent, 7)
		keys, known := recordings.Suspects(child)
		assert.Equal(t, tt.known, known, name)
		assert.Equal(t, tt.known, string(bytes.Join(keys, nil)) == "a", name)
	}
}

func TestHalfOfASampleWasNoticed(t *testing.T) {
	var s VerifySample
	for _, key := range []string{"A", "A", "unfit", "B", "C"} {
		s.Noticed([]byte(key))
	}
	keys := s.Choose(4, bytes.Fields([]byte("a b c unfit")), 1, func(key []byte) bool { return len(key) == 1 })
	assert.Regexp(t, "^AB[abc]{2}$", string(bytes.Join(keys, nil)))
}

func TestOnlyASteadyDifferenceIsWrong(t *testing.T) {
	a, b, c := Digest{1}, Digest{2}, Digest{3}
	for _, tt := range []struct {
		loaded, cached Digest
		void           bool
		want           Verdict
	}{
		{b, a, false, VerdictWrong}, {a, a, false, VerdictRight},
		{b, a, true, VerdictUndecided}, {b, b, false, VerdictUndecided}, {c, a, false, VerdictUndecided},
	} {
		check := Verification{Cached: a}
		require.Equal(t, VerdictDoubtful, check.Judge(b, a))
		check.Void = tt.void
		assert.Equal(t, tt.want, check.Judge(tt.loaded, tt.cached), tt)
	}
}
