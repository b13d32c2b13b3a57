package quota

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
)

func TestDivide(t *testing.T) {
	const limit = 6400 // with a reserve of 100
	for _, tt := range []struct {
		name  string
		used  int64
		needs []Need
		want  []int64
		floor cache.Coldness
	}{
		{"free memory is shared, and nothing is evicted", 400, []Need{{Cold: 80}, {Cold: 8}}, []int64{3000, 3000}, Never},
		{"a large write comes first", 400, []Need{{Cold: 80, Wants: 4000}, {Cold: 8}}, []int64{5000, 1000}, Never},
		{"a write that does not fit gets the free memory", 5400, []Need{{Cold: 80, Wants: 1500}}, []int64{900}, 60},
		{"equally cold shards make their own room", 6300, []Need{{Cold: 80}, {Cold: 70}}, []int64{0, 0}, 60},
		{"a warm shard gets the reserve", 6300, []Need{{Cold: 80}, {Cold: 8}}, []int64{0, 100}, 60},
		{"cold shards pay for a warm one", 6300, []Need{{Cold: 80}, {Cold: 70}, {Cold: 8, Wants: 1000}}, []int64{-500, -500, 100}, 60},
		{"an empty shard is warm", 6350, []Need{{Cold: 80}, {}}, []int64{-50, 50}, 60},
		{"an excess is evicted", 7300, []Need{{Cold: 80}, {Cold: 8}}, []int64{-1000, 0}, 60},
		{"without eviction, one of two large writes fits", 5400, []Need{{Wants: 800}, {Wants: 800}}, []int64{850, 50}, 1},
	} {
		got := make([]int64, len(tt.needs))
		assert.Equal(t, tt.floor, Divide(limit, tt.used, tt.needs, got), tt.name)
		assert.Equal(t, tt.want, got, tt.name)
	}
}

func TestQuotasNeverExceedTheFreeMemory(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 10_000 {
		limit, used, needs := 1+r.Int64N(10_000), r.Int64N(12_000), make([]Need, r.IntN(6))
		for i := range needs {
			needs[i] = Need{Cold: cache.Coldness(r.IntN(3) * r.IntN(100)), Wants: r.Int64N(2) * r.Int64N(3000)}
		}
		quotas, granted := make([]int64, len(needs)), int64(0)
		Divide(limit, used, needs, quotas)
		for _, q := range quotas {
			granted += max(0, q)
		}
		require.LessOrEqual(t, granted, max(0, limit-used), "limit %d, used %d, needs %v, quotas %v", limit, used, needs, quotas)
	}
}

func TestAQuotaCountsFromItsIndex(t *testing.T) {
	var l Ledger
	for index := range uint64(200) {
		l.Add(10+index, 5)
	}
	report := &Report{Limit: 1000, Free: 300, Floor: 7}
	for _, tt := range []struct {
		index  uint64
		credit int64
	}{{209, 100}, {207, 90}, {300, 100}, {1, 100 - 5*(ledgerEntries-1)}} {
		room := Unlimited.Within(l.Grant(report, &Row{Index: tt.index, Quota: 100}), l.Grown(), false, false)
		assert.Equal(t, Room{Credit: tt.credit, Floor: 7, Reach: tt.credit + 200, Limit: 1000}, room, "index %d", tt.index)
	}
	l.Add(3, 40)
	assert.Equal(t, int64(40), l.Grown()-l.At(2), "after a reset, the earlier indexes mean other entries")
	assert.Zero(t, l.Grown()-l.At(209))
}

func FuzzParse(f *testing.F) {
	want := &Report{Limit: 9, Free: -3, Floor: Never, Urgent: true, Rows: []Row{{Shard: 255, Index: 7, Quota: -1, Leads: true, Cold: 5, Wants: 6}, {}}}
	got, err := Parse(want.Encode())
	require.NoError(f, err)
	require.Equal(f, want, got)
	f.Add(want.Encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		if r, err := Parse(b); err == nil {
			again, err := Parse(r.Encode())
			require.NoError(t, err)
			require.Equal(t, r, again)
		}
	})
}

func TestTheOnlyShardGetsAllRoomForAWriteThatNeedsMore(t *testing.T) {
	quotas := make([]int64, 1)
	Divide(4<<20, 3<<20, []Need{{Wants: 2 << 20}}, quotas)
	assert.EqualValues(t, 1<<20, quotas[0], "otherwise its leader evicts keys for room that is free")
}

func TestTheReservesGiveOnlyMemoryThatEachNodeHasFree(t *testing.T) {
	short := Room{Credit: -30 << 20}
	assert.EqualValues(t, 400, short.WithReserves([]Grant{{Free: 5000}, {Free: 500}}, 100, 1000).Credit)
	assert.EqualValues(t, 1000, short.WithReserves([]Grant{{Free: 5000}}, 100, 1000).Credit)
	assert.Equal(t, Unlimited, Unlimited.WithReserves(nil, 100, 1000))
}
