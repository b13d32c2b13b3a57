package persist

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheLogIsLongOnlyForFastWritersAndLaggingPeers(t *testing.T) {
	const mb = 1 << 20
	for _, tt := range []struct {
		name            string
		usage           Usage
		perSecond, want int64
	}{
		{"slow writers", Usage{}, mb / 8, 16 * mb},
		{"faster ones", Usage{}, mb / 2, 60 * mb},
		{"the fastest", Usage{}, 100 * mb, 256 * mb},
		{"compressed values", Usage{SlowReplay: true}, 100 * mb, 16 * mb},
		{"a peer is absent", Usage{SlowReplay: true, PeerLags: true}, mb, 256 * mb},
	} {
		l := newOwner(t, 1, 100, 1<<40).log
		l.opt.MaxBytes, l.opt.Capacity = 1<<30, func() int64 { return 0 }
		l.order[0].Snap = &Snap{Bytes: 10 * mb}
		l.Measure(0)
		for range 2 * paceSeconds {
			l.Tick(tt.usage)
			l.written += tt.perSecond
		}
		assert.Equal(t, tt.want+10*mb, l.goal(), tt.name)
		assert.EqualValues(t, 266*mb, l.softLimit(), "writes wait no earlier: %s", tt.name)
	}
}

func TestALogShrinksAfterABurstOfWrites(t *testing.T) {
	o := newOwner(t, 1, 100, 0)
	l := o.log
	l.opt.SegmentBytes, l.opt.MaxBytes, l.opt.SnapshotBytes = 1<<20, 1<<30, 1<<30
	l.Tick(Usage{})
	for l.written <= minGoalBytes {
		flush(t, l, o.groups[0].add(strings.Repeat("x", 1<<20)))
		o.keepHouse()
	}
	require.Zero(t, o.snapshots)
	for range paceSeconds {
		if l.Tick(Usage{}) {
			o.keepHouse()
		}
	}
	assert.EqualValues(t, 1, o.snapshots)
	assert.Less(t, l.Bytes(), int64(minGoalBytes))
}

func TestALogStaysLongBetweenBurstsOfWrites(t *testing.T) {
	l := newOwner(t, 1, 100, 1<<40).log
	l.opt.MaxBytes, l.opt.Capacity = 1<<30, func() int64 { return 0 }
	l.Measure(0)
	l.Tick(Usage{})
	l.written += 50 << 20
	for second := range 30 {
		require.False(t, l.Tick(Usage{}), "after %d seconds", second)
	}
}

func TestTheNextSegmentDoesNotGrowWithEachWrite(t *testing.T) {
	l := newOwner(t, 1, 100, 1<<40).log
	l.opt.SegmentBytes, l.opt.MaxBytes, l.opt.Capacity = 64<<20, 1<<30, func() int64 { return 0 }
	l.Measure(0)
	l.Tick(Usage{})
	sizes := map[int64]bool{}
	for ; l.written < 200<<20; l.written += 64 << 10 {
		sizes[l.segmentBytes()] = true
	}
	assert.Equal(t, 16, len(sizes), "from 2 to 32 MiB")
}

func TestOpenReadsEachSegmentOnce(t *testing.T) {
	disk, l, a := oneReplica(t)
	for range 20 {
		flush(t, l, a.add(strings.Repeat("x", 3000)))
	}
	want, segments := states(l), len(l.segments)
	require.NoError(t, l.Close("test"))
	reads := 0
	disk.Watch = func(_ int, op, name string) {
		if op == "read" && strings.HasSuffix(name, ".seg") {
			reads++
		}
	}
	l, _ = open(t, disk, roomy())
	assert.Equal(t, segments, reads)
	assert.Equal(t, want, states(l))
}
