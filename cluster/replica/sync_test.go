package replica

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist"
	"duva/raft"
)

// inSlowSync returns a bench under FsyncEverySec whose log has just begun a sync that takes d.
func inSlowSync(t *testing.T, d time.Duration) *bench {
	b := newBenchWith(t, 1, 1, func(opt *benchOptions) {
		withFsync(persist.FsyncEverySec)(opt)
		opt.Raft.DiskStall = 100_000 * raft.Millisecond
	})
	b.leads()
	b.w.RunFor(3 * time.Second)
	b.propose(0, 1)
	began := false
	b.disk.Watch = func(_ int, what, name string) {
		if what == "sync" && strings.HasPrefix(name, "log/") {
			b.disk.Watch, began = nil, true
			b.w.Spend(d)
		}
	}
	for range 200 {
		if b.w.RunFor(10 * time.Millisecond); began {
			break
		}
	}
	require.True(t, began)
	return b
}

func TestWritesWaitOnlyForASyncThatIsOverdue(t *testing.T) { // raft:D14
	b := inSlowSync(t, 2*time.Second)
	b.propose(0, 2)
	b.w.RunFor(time.Millisecond)
	assert.Equal(t, raft.Committed, b.done[2].Result)
	b.w.RunFor(time.Second)
	b.propose(0, 3)
	b.w.RunFor(500 * time.Millisecond)
	assert.NotContains(t, b.done, uint64(3))
	b.w.RunFor(time.Second)
	assert.Equal(t, raft.Committed, b.done[3].Result)
}

func TestASnapshotAPolicyAndTheEndWaitForTheSync(t *testing.T) { // raft:D14
	for name, act := range map[string]func(*bench){
		"snapshot": func(b *bench) { b.host.Snapshot(0) },
		"policy":   func(b *bench) { b.host.SetFsync(persist.FsyncAlways) },
		"end":      func(b *bench) { b.host.End("test", func(err error) { assert.NoError(t, err) }) },
	} {
		t.Run(name, func(t *testing.T) {
			b := inSlowSync(t, 300*time.Millisecond)
			b.propose(0, 2)
			b.w.RunFor(time.Millisecond)
			act(b)
			b.w.RunFor(400 * time.Millisecond)
			assert.True(t, b.disk.Durable().Equal(b.disk.Seen()), "each of them syncs the second entry before the next second")
		})
	}
}

func TestSyncCoversTheFlushesDuringAnEarlierSync(t *testing.T) {
	b := inSlowSync(t, 300*time.Millisecond)
	b.propose(0, 2)
	b.w.RunFor(time.Millisecond)
	var results []bool
	b.host.Sync(func(synced bool) { results = append(results, synced && b.disk.Durable().Equal(b.disk.Seen())) })
	b.w.RunFor(400 * time.Millisecond)
	b.host.End("test", func(error) {})
	b.w.RunFor(time.Second)
	b.host.Sync(func(synced bool) { results = append(results, synced) })
	b.w.RunFor(time.Millisecond)
	assert.Equal(t, []bool{true, false}, results)
}
