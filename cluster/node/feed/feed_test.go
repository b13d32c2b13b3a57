package feed

import (
	"bytes"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func drain(t *testing.T, r *Reader) (all []byte) {
	for piece := make([]byte, 50_000); ; {
		n, err := r.Read(piece, nil)
		require.NoError(t, err)
		if n == 0 {
			return all
		}
		all = append(all, piece[:n]...)
	}
}

func TestAReaderGetsEachByteWhateverTheBacklogIs(t *testing.T) {
	for _, backlog := range []int64{0, 1, blockBytes, 1 << 30} {
		var f Feed
		f.SetLimits(Limits{Backlog: backlog})
		r := f.Attach("id", Replica{})
		for i, n := range []int{blockBytes, 0, 1, blockBytes - 1, 3*blockBytes + 5, 7} {
			want := make([]byte, n)
			_, _ = rand.NewChaCha8([32]byte{byte(i)}).Read(want)
			f.Append(want)
			assert.True(t, bytes.Equal(want, drain(t, r)), "%d bytes with a backlog of %d", n, backlog)
			f.Tick(0)
			assert.Less(t, f.end-f.first, backlog+blockBytes)
		}
	}
}

func TestAReplicaResumesOnlyWithinTheBacklog(t *testing.T) {
	var f Feed
	assert.Nil(t, f.Resume(Replica{Next: 1}))
	f.SetLimits(Limits{Backlog: blockBytes})
	f.Attach("id", Replica{}).Close(io.EOF)
	f.Append(make([]byte, 5*blockBytes))
	s := f.State()
	assert.Len(t, drain(t, f.Resume(Replica{History: "id", Next: s.First + 1})), int(s.End-s.First))
	assert.Empty(t, drain(t, f.Resume(Replica{History: "id", Next: s.End + 1})))
	for _, r := range []Replica{
		{History: "id", Next: s.First}, {History: "id", Next: s.End + 2}, {History: "other", Next: s.End},
		{History: "id", Next: s.End, Server: Valkey},
	} {
		assert.Nil(t, f.Resume(r), "%+v", r)
	}
	f.End(io.EOF)
	assert.Nil(t, f.Resume(Replica{History: "id", Next: s.End}))
}

func TestRedisCannotResumeAcrossCommandsThatOnlyDuvaCanRun(t *testing.T) {
	var f Feed
	f.SetLimits(Limits{Backlog: blockBytes})
	redis, duva := f.Attach("id", Replica{}), f.Attach("id", Replica{Server: Duva})
	f.EndForRedis(io.EOF)
	assert.False(t, f.ServesRedis())
	f.Append([]byte("copy"))
	_, err := redis.Read(nil, nil)
	assert.Equal(t, io.EOF, err)
	assert.Equal(t, "copy", string(drain(t, duva)))

	synced := f.Attach("unused", Replica{})
	assert.Nil(t, f.Resume(Replica{History: "id", Next: redis.From + 1}))
	assert.NotNil(t, f.Resume(Replica{History: "id", Next: synced.From + 1}))
	assert.NotNil(t, f.Resume(Replica{History: "id", Next: duva.From + 1, Server: Duva}))
}

func TestASlowReaderIsClosedAndReported(t *testing.T) {
	var f Feed
	f.SetLimits(Limits{Reader: 2 * blockBytes})
	slow, fast, woken := f.Attach("id", Replica{Port: 1}), f.Attach("unused", Replica{}), 0
	slow.Acknowledge(firstOffset)
	_, _ = slow.Read(nil, func() { woken++ })
	for range 4 {
		f.Append(make([]byte, blockBytes))
		assert.Len(t, drain(t, fast), blockBytes)
	}
	_, err := slow.Read(nil, nil)
	assert.Equal(t, ErrSlow, err)
	assert.Equal(t, 1, woken)
	assert.Len(t, f.blocks, 1)
	assert.Equal(t, Failure{Port: 1, Cause: ErrSlow}, f.State().Failure)
	f.Tick(failureTTL)
	assert.Zero(t, f.State().Failure)
}

func TestGapsDependOnTheServersThatFollow(t *testing.T) {
	for server, want := range map[Server][]string{
		Duva: nil, Redis: {"functions", "modules"}, Valkey: {"modules", "streams"},
	} {
		var f Feed
		f.Attach("id", Replica{Server: server})
		f.Use(ServerAPI)
		f.UseModules()
		f.UseDatabase(15)
		assert.Equal(t, server != Valkey, f.UseExtendedStreams())
		var got []string
		for _, gap := range f.State().Gaps {
			got = append(got, gap.Subject)
		}
		assert.Equal(t, want, got)
	}
}

func TestRecentWritesAreReportedIfAReplicaMayBeTooOld(t *testing.T) {
	redis7, redis8 := Replica{Age: BeforeFieldTTLs}, Replica{Age: BeforeExtendedStreams}
	for _, tt := range []struct {
		replicas          []Replica
		guarded, extended bool
		gaps              []string
	}{
		{[]Replica{{}}, false, true, nil},
		{[]Replica{redis8}, false, true, []string{"versions"}},
		{[]Replica{redis7, redis8}, true, false, []string{"streams", "field-ttls"}},
		{[]Replica{redis7, {Server: Duva}}, false, false, []string{"streams", "versions"}},
	} {
		var f Feed
		for _, replica := range tt.replicas {
			f.Attach("id", replica)
		}
		assert.Equal(t, tt.guarded, f.UseFieldTTLs(), tt.replicas)
		assert.Equal(t, tt.extended, f.UseExtendedStreams(), tt.replicas)
		var got []string
		for _, gap := range f.State().Gaps {
			got = append(got, gap.Subject)
		}
		assert.Equal(t, tt.gaps, got, tt.replicas)
		f.ForgetKeys()
		assert.Empty(t, f.State().Gaps)
	}
}
