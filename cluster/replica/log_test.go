package replica

import (
	"bytes"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/persist"
	"duva/persist/vfs"
	"duva/raft"
)

// withFsync starts a log with the given policy. Its segments are so long that the next one need not grow during a test.
func withFsync(p persist.Policy) func(*benchOptions) {
	return func(opt *benchOptions) { opt.Log.Fsync, opt.Log.SegmentBytes, opt.Log.MaxBytes = p, 8<<20, 64<<20 }
}

func TestOnlyEverySecSyncsByTheClock(t *testing.T) {
	for policy, want := range map[persist.Policy]int{persist.FsyncEverySec: 10, persist.FsyncNo: 0} {
		b := newBenchWith(t, 1, 1, withFsync(policy))
		b.leads()
		b.w.RunFor(5 * time.Second)
		syncs := 0
		b.disk.Watch = func(_ int, what, name string) {
			if what == "sync" && strings.HasPrefix(name, "log/") {
				syncs++
			}
		}
		for id := range uint64(10) { // all of them fit into one segment
			b.propose(0, id)
			b.w.RunFor(time.Second)
			require.Equal(t, raft.Committed, b.done[id].Result)
		}
		assert.Equal(t, want, syncs, "policy %d", policy)
	}
}

func TestAStalledDiskIsReportedUnderEachPolicy(t *testing.T) { // raft:D12
	for _, policy := range []persist.Policy{persist.FsyncAlways, persist.FsyncEverySec} {
		b := newBenchWith(t, 1, 1, withFsync(policy))
		b.leads()
		b.propose(0, 1)
		b.disk.Watch = func(_ int, what, _ string) {
			if what == "sync" {
				b.disk.Watch = nil
				b.w.Spend(10 * time.Second)
			}
		}
		b.w.RunFor(5 * time.Second)
		assert.Equal(t, []raft.DiskEvent{raft.DiskStalled}, b.events, "policy %d", policy)
		b.w.RunFor(10 * time.Second)
		assert.Equal(t, []raft.DiskEvent{raft.DiskStalled, raft.DiskWell}, b.events, "policy %d", policy)
	}
}

// discard is a state machine without a state.
type discard struct{}

func (discard) Apply(_ []raft.Entry, done func()) { done() }
func (discard) Cut(to func(Part, func()))         { to(Part{Last: true}, func() {}) }
func (discard) Install(_ io.Reader, done func(error)) {
	done(nil)
}
func (discard) Reset() {}

func TestAnIdleLogKeepsOnlyItsBufferAfterALargeFlush(t *testing.T) { // raft:I20
	const buffer = 1 << 20
	b := newBenchWith(t, 1, 1, func(opt *benchOptions) {
		opt.Log.BufferBytes = buffer
		opt.Ports.Disk = vfs.OS(t.TempDir())
		opt.Ports.State = func(raft.Group) StateMachine { return discard{} }
		opt.Raft.CacheBytes, opt.Raft.SnapshotBytes = 1, 1<<40
		opt.Log.MaxBytes, opt.Log.SnapshotBytes = 1<<45, 1<<40
	})
	b.leads()
	b.propose(0, 1)
	b.w.RunFor(time.Second)
	before := heap()
	data := make([]byte, 5*buffer)
	require.True(t, b.host.Propose(0, raft.Proposal{ID: 2, Data: data, Sum: Sum(data)}))
	b.w.RunFor(10 * time.Second)
	require.Equal(t, raft.Committed, b.done[2].Result)
	assert.Less(t, heap()-before, int64(buffer+buffer/4))
	runtime.KeepAlive(b)
}

func TestAnEmptiedBatchRefersToNoEntries(t *testing.T) { // raft:I20
	saves := []persist.Save{{Entries: make([]persist.Entry, 1)}}
	b := batch{saves: saves}
	b.reset()
	assert.Empty(t, b.saves)
	assert.Zero(t, saves[0])
}

// heap returns the number of bytes in use.
func heap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

const fastSync = 100 * time.Microsecond

// diskFaults each start a fault of the log's disk and return the function that ends it.
var diskFaults = map[string]func(b *bench) (end func()){
	"full": func(b *bench) func() {
		b.disk.Faults.Capacity = 1
		return func() { b.disk.Faults.Capacity = 0 }
	},
	"slow": func(b *bench) func() {
		b.slow = 300 * time.Millisecond
		return func() { b.slow = fastSync }
	},
	"stalled": func(b *bench) func() {
		b.stall = 3 * time.Second
		return func() { b.stall = 0 }
	},
}

func TestTheLogIsAsFastAfterFaultsAsBefore(t *testing.T) { // raft:D9, raft:D12
	for _, policy := range []persist.Policy{persist.FsyncAlways, persist.FsyncEverySec} {
		for one, first := range diskFaults {
			for other, second := range diskFaults {
				if other < one {
					continue
				}
				b := newBenchWith(t, 1, 1, func(opt *benchOptions) {
					opt.Log.Fsync = policy
					opt.Ports.State = func(raft.Group) StateMachine { return discard{} } // all snapshots have the same size
				})
				b.slow = fastSync
				b.leads()
				id := uint64(0)
				write := func() raft.Result {
					id++
					b.propose(0, id)
					b.w.RunUntil(func() bool { return b.done[id].Result != 0 }, 5*time.Second)
					return b.done[id].Result
				}
				cost := func() (time.Duration, int) {
					b.watch()
					began, ops := b.w.Now(), b.disk.Ops()
					for range 60 {
						require.Equal(t, raft.Committed, write(), "%s and %s: %d", one, other, id)
					}
					return b.w.Now().Sub(began), b.disk.Ops() - ops
				}
				cost()
				took, ops := cost()
				endFirst, endSecond := first(b), second(b)
				for range 20 {
					write()
					b.w.RunFor(200 * time.Millisecond)
				}
				endFirst()
				write()
				endSecond()
				b.w.RunFor(5 * time.Second)
				tookAfter, opsAfter := cost()
				assert.LessOrEqual(t, tookAfter, took*12/10, "%s and %s, policy %d", one, other, policy)
				assert.LessOrEqual(t, opsAfter, ops*12/10, "%s and %s, policy %d", one, other, policy)
			}
		}
	}
}

// The log's own limit is larger than the disk here, so the log must delete replaced entries because the disk is full.
func TestReplacedEntriesAreDeletedFromAFullDisk(t *testing.T) { // raft:D9, raft:I30
	simtest.Slow(t)
	b := newBenchWith(t, 1, 1, func(opt *benchOptions) { opt.Log.MaxBytes = 64 << 20 })
	b.leads()
	b.disk.Faults.Capacity = 512 << 10
	for id := range uint64(1000) {
		b.propose(0, id)
		b.w.RunFor(5 * time.Millisecond)
	}
	b.w.RunFor(10 * time.Second)
	b.propose(0, 1000)
	b.w.RunFor(20 * time.Millisecond)
	assert.Equal(t, raft.Committed, b.done[1000].Result, fmt.Sprint(b.events))
}

// The next segment is filled with zeros while the log writes to the present one, also after the disk was full.
func TestWritesDoNotWaitForTheNextSegment(t *testing.T) { // raft:L9
	b := newBench(t, 1, 1)
	b.leads()
	id := uint64(0)
	write := func() (took time.Duration) {
		b.disk.Watch = func(_ int, what, _ string) {
			if what == "allocate" {
				b.w.Spend(50 * time.Millisecond)
			}
		}
		for range 50 { // these fill three segments
			id++
			began := b.w.Now()
			b.propose(0, id)
			b.w.RunUntil(func() bool { return b.done[id].Result != 0 }, time.Second)
			took = max(took, b.w.Now().Sub(began))
			b.w.RunFor(20 * time.Millisecond)
		}
		return took
	}
	assert.Less(t, write(), 10*time.Millisecond)
	b.disk.Faults.Capacity = 1
	write()
	b.disk.Faults.Capacity = 0
	b.w.RunFor(3 * time.Second)
	assert.Less(t, write(), 10*time.Millisecond, "after a full disk")
	assert.Equal(t, raft.Committed, b.done[id].Result)
}

// Groups with an endless supply of writes share the log evenly.
func TestEachGroupHasItsTurnInTheLog(t *testing.T) { // raft:G8
	for limit, shared := range map[int]bool{1: false, 1 << 20: true} {
		b := newBenchWith(t, 4, 1, func(opt *benchOptions) {
			opt.LogLimits.FlushBytes = limit
			opt.Ports.State = func(raft.Group) StateMachine { return discard{} }
		})
		b.leads()
		b.slow = time.Millisecond
		b.watch()
		b.flushes, b.shared = nil, 0
		served := make([]int, 4)
		for ; len(b.flushes) < 200; b.w.Step() {
			for g := range served {
				if last := uint64(served[g]*4 + g); b.done[last].Result != 0 || served[g] == 0 {
					served[g]++
					b.propose(raft.Group(g), uint64(served[g]*4+g))
				}
			}
		}
		assert.Equal(t, shared, b.shared > 1, "%d groups in a flush of %d bytes", b.shared, limit) // how many depends on who begins together
		assert.Less(t, slices.Max(served)-slices.Min(served), 10, "limit %d: %v", limit, served)
	}
}

// Without the mark, damage in the last flush would look like a flush that a crash interrupted before it was
// acknowledged.
func TestTheEndOfAnIdleLogIsMarked(t *testing.T) { // raft:D6
	b := newBench(t, 1, 1)
	b.leads()
	for id := range uint64(3) {
		b.propose(0, id)
		b.w.RunFor(3 * time.Second)
		image := b.disk.Durable()
		names := slices.DeleteFunc(image.Names(), func(name string) bool { return !strings.HasPrefix(name, "log/") })
		name, last := "", 0
		for _, n := range names { // the last segment with entries; a prepared one may follow
			if content, _ := image.Bytes(n); len(bytes.TrimRight(content, "\x00")) > 4096 {
				name, last = n, len(bytes.TrimRight(content, "\x00"))
			}
		}
		image.Flip(name, last-1, 1)
		_, report, err := persist.Open(vfs.NewSim(image, vfs.Faults{}, vfs.Mildest), persist.Options{Chain: chainOf, Seed: 1, SegmentBytes: 1})
		require.NoError(t, err)
		assert.NotEmpty(t, report.Damages, "after silence %d", id)
	}
}

// The next replica of a group may write files with the names of its predecessor's. The old files must be deleted before
// it learns that its first Save is durable.
func TestOldFilesAreDeletedBeforeTheNextReplicaWritesItsOwn(t *testing.T) { // raft:C11, raft:G6
	b := newBench(t, 1, 3)
	m := raft.Message{Kind: raft.MsgAppend, From: 2, To: 1, Node: raft.NodeID{2}, Life: 1, Term: 1}
	for i := range raft.Index(50) {
		data := make([]byte, 100)
		m.Entries = append(m.Entries, raft.Entry{Index: i + 1, Term: 1, Kind: raft.Command, Data: data, Sum: Sum(data)})
		m.Commit = i + 1
	}
	b.host.Receive(&m)
	b.w.RunFor(time.Second)
	files, err := b.disk.List("snap/0")
	require.NoError(t, err)
	require.Len(t, files, 1)

	g, deleted := b.host.driver.groups[0], 0
	b.disk.Watch = func(_ int, what, name string) {
		if what == "remove" && strings.HasPrefix(name, "snap/0/") {
			b.w.Yield(100)
			assert.Less(t, g.reported, g.voided, "the new replica does not know yet that its first Save is durable")
			deleted++
		}
	}
	b.host.Receive(&raft.Message{Kind: raft.MsgAppend, From: 2, To: 2<<16 + 1, Node: raft.NodeID{2}, Life: 1, Term: 2, Prev: 9, PrevTerm: 1})
	b.w.RunFor(time.Second)
	assert.Equal(t, 1, deleted)
	assert.GreaterOrEqual(t, g.saved, g.voided)
}
