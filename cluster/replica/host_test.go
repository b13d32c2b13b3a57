package replica

import (
	"errors"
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

// end ends the Host and returns the result, or an error if it does not end.
func (b *bench) end(reason string) error {
	err := errors.New("it does not end")
	done := false
	b.host.End(reason, func(e error) { err, done = e, true })
	b.w.RunUntil(func() bool { return done }, time.Minute)
	return err
}

func TestAnotherHostContinuesAfterTheEnd(t *testing.T) {
	b := newBench(t, 2, 1)
	b.leads()
	for i := range uint64(40) {
		b.propose(1, i)
		b.w.RunFor(20 * time.Millisecond)
	}
	b.propose(0, 100) // is not committed yet
	require.NoError(t, b.end("a test"))
	assert.False(t, b.propose(0, 101), "a Host that has ended accepts no calls")
	assert.ErrorIs(t, b.end("again"), errEnded)
	ops, sent := b.disk.Ops(), len(b.sent)
	b.w.RunFor(5 * time.Second)
	assert.Equal(t, ops, b.disk.Ops(), "nothing is written after the end")
	assert.Len(t, b.sent, sent)
	assert.Empty(t, b.disk.Handles())
	assert.NoError(t, b.stopped)

	want := b.states[1].all
	b.start(2, 1) // in the same process
	assert.Equal(t, "a test", b.report.Reason)
	b.leads()
	b.w.RunFor(100 * time.Millisecond)
	assert.Equal(t, want, b.states[1].all)
}

func TestTheEndDoesNotWaitForSpaceOnTheDisk(t *testing.T) {
	b := newBench(t, 1, 3)
	b.w.RunFor(200 * time.Millisecond)
	b.disk.Faults.Capacity = 1
	for term := raft.Term(1); b.host.driver.batch != nil; term++ { // until there is no space for a vote
		require.Less(t, term, raft.Term(100))
		b.host.Receive(&raft.Message{Kind: raft.MsgVote, From: 2, To: 1, Node: raft.NodeID{2}, Life: 1, Term: term})
		b.w.RunFor(20 * time.Millisecond)
	}
	assert.NoError(t, b.end(""))
	assert.Empty(t, b.disk.Handles())
}

func TestADiskErrorDuringTheEndIsReported(t *testing.T) {
	b := newBench(t, 1, 1)
	b.leads()
	b.disk.Faults.PerMille[vfs.IOError] = 1000
	assert.ErrorIs(t, b.end(""), vfs.ErrIO)
	assert.ErrorIs(t, b.end(""), errEnded)
}

// The end must not leave work behind for the next owner of the directory.
func TestTheEndWaitsForWorkOnTheDisk(t *testing.T) {
	for what, prepare := range map[string]func(b *bench){
		"a segment is being prepared": func(b *bench) {
			b.w.After(time.Second, b.node.Delay("log", "segmentMaker"))
			for i := range uint64(30) {
				b.propose(0, i)
				b.w.RunFor(5 * time.Millisecond)
			}
		},
		"a cut is under way": func(b *bench) {
			b.host.driver.groups[0].state = &sleeper{}
			b.host.driver.groups[0].cut(raft.SnapRef{Index: 1, Term: 1})
			b.host.driver.groups[0].state.(*sleeper).cuts[0](Part{Data: []byte("one")}, func() {})
			b.w.RunFor(5 * time.Millisecond)
		},
	} {
		b := newBench(t, 1, 1)
		b.leads()
		prepare(b)
		assert.NoError(t, b.end(""), what)
		ops := b.disk.Ops()
		b.w.RunFor(5 * time.Second)
		assert.Equal(t, ops, b.disk.Ops(), what)
		assert.Empty(t, b.disk.Handles(), what)
	}
}

func TestChangesAreReportedAtOnce(t *testing.T) {
	var all []Report
	at := map[raft.Role]time.Time{}
	calls := 0
	var b *bench
	b = newBenchWith(t, 2, 1, func(opt *benchOptions) {
		opt.Ports.Report = func(r []Report) {
			all = r
			calls++
			if _, ok := at[r[1].View.Role]; !ok {
				at[r[1].View.Role] = b.w.Now()
			}
		}
	})
	require.True(t, b.w.RunUntil(func() bool { return b.host.driver.groups[1].view.Role == raft.Leader }, time.Second))
	assert.Equal(t, b.w.Now(), at[raft.Leader])
	b.leads()
	b.w.RunFor(100 * time.Millisecond) // the first entry of the leader is applied
	calls = 0
	b.w.RunFor(time.Second)
	assert.Equal(t, 20, calls, "an idle node reports every 50 ms")
	require.Len(t, all, 2)
	assert.Equal(t, raft.Group(1), all[1].Group)
	assert.True(t, all[1].View.Settled)
	require.Len(t, all[1].Members, 1)
	assert.Equal(t, all[1].Config.Members[0], all[1].Members[0].Member)
}

func TestALeaseEndsWithTheClockAndWithTheHost(t *testing.T) {
	b := newBenchWith(t, 1, 1, func(opt *benchOptions) { opt.Raft.Lease = true })
	b.leads()
	b.propose(0, 1)
	b.w.RunFor(100 * time.Millisecond)
	last := b.host.driver.groups[0].view.Commit
	assert.True(t, b.host.Leased(0, last))
	assert.False(t, b.host.Leased(0, last-1), "others may have seen the newest entry")
	assert.False(t, b.host.Leased(1, last), "there is no such group")
	b.node.Pause(time.Second)
	b.w.RunFor(500 * time.Millisecond)
	assert.False(t, b.host.Leased(0, last), "another replica may lead")
	b.w.RunFor(time.Second)
	assert.True(t, b.host.Leased(0, last))
	require.NoError(t, b.end(""))
	assert.False(t, b.host.Leased(0, last))
}

func TestThePolicyOfTheLogCanChange(t *testing.T) {
	b := newBenchWith(t, 1, 1, withFsync(persist.FsyncAlways))
	b.leads()
	syncs := func() (n int) {
		b.disk.Watch = func(_ int, what, name string) {
			if what == "sync" && strings.HasPrefix(name, "log/") {
				n++
			}
		}
		for range 5 {
			b.propose(0, uint64(len(b.done)+100))
			b.w.RunFor(10 * time.Millisecond)
		}
		return n
	}
	assert.Equal(t, 5, syncs())
	b.host.SetFsync(persist.FsyncNo)
	b.w.RunFor(10 * time.Millisecond)
	assert.Zero(t, syncs())
	b.host.SetFsync(persist.FsyncAlways)
	b.w.RunFor(10 * time.Millisecond)
	assert.GreaterOrEqual(t, syncs(), 5)
}

// While the file of one group is written and verified, others are served.
func TestSnapshotsOfSeveralGroupsInterleave(t *testing.T) {
	simtest.Slow(t)
	b := newBench(t, 2, 1)
	b.leads()
	var nexts [2]func()
	taken := func(g int) bool {
		_, err := b.disk.Open([]string{"snap/0/1-1.rdb", "snap/1/1-1.rdb"}[g], vfs.Read)
		return err == nil
	}
	cuts := make([]*sleeper, 2)
	for i, g := range b.host.driver.groups {
		cuts[i] = &sleeper{}
		g.state = cuts[i]
		g.cut(raft.SnapRef{Index: 1, Term: 1})
	}
	give := func(i int, last bool) {
		nexts[i] = nil
		cuts[i].cuts[0](Part{Data: make([]byte, 3<<20), Last: last}, func() { nexts[i] = func() {} })
		b.w.RunFor(time.Millisecond)
	}
	for range 3 {
		for i := range cuts {
			give(i, false)
			assert.NotNil(t, nexts[i], "the next part may follow")
		}
	}
	give(1, true)
	b.w.RunFor(20 * time.Millisecond)
	assert.True(t, taken(1), "12 MiB are verified in slices")
	assert.False(t, taken(0))
	assert.Equal(t, uint64(12<<20), b.snapped[1].Bytes)
}

// Each CONFIG SET sets the policy. A log actor whose mailbox is full of policies would lose the batch.
func TestManyChangesOfThePolicyDoNotStopTheLog(t *testing.T) {
	b := newBenchWith(t, 1, 1, withFsync(persist.FsyncAlways))
	b.leads()
	b.w.RunFor(100 * time.Millisecond)
	before := b.host.driver.groups[0].view.Commit
	b.disk.Watch = func(int, string, string) { b.w.Spend(10 * time.Millisecond) }
	for i := range uint64(5) {
		b.propose(0, i)
		for range 20 {
			for range 100 {
				b.host.SetFsync(persist.FsyncAlways)
			}
			b.w.RunFor(time.Millisecond)
		}
	}
	b.w.RunFor(2 * time.Second)
	assert.Equal(t, before+5, b.host.driver.groups[0].view.Commit)
}

// A caller may ask for a snapshot again and again, and the driver may not get a processor meanwhile.
func TestWishesForASnapshotDoNotFillTheMailbox(t *testing.T) {
	b := newBench(t, 1, 1)
	b.leads()
	assert.NotPanics(t, func() {
		for range b.host.opt.Limits.mailbox(1) + 1 {
			b.host.Snapshot(0)
		}
	})
}
