package persist

import (
	"io/fs"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/vfs"
)

func TestAfterAFailedWriteNothingIsWritten(t *testing.T) { // raft:D9, raft:L11
	disk, l, a := oneReplica(t)
	disk.Faults.Points = []vfs.Point{{Op: disk.Ops() + 1, Kind: vfs.IOError}}
	l.Append(a.add("one"))
	require.ErrorIs(t, l.Flush(), vfs.ErrIO)
	ops := disk.Ops()
	for _, call := range []func() error{l.Flush, l.Sync, l.Mark, l.Clean} {
		assert.ErrorIs(t, call(), vfs.ErrIO)
	}
	assert.Equal(t, ops, disk.Ops())
}

func TestTheWatermarkIsTheLastDurableFlush(t *testing.T) { // raft:D13
	disk := newSim()
	opt := small(1)
	opt.Fsync, opt.SegmentBytes = FsyncNo, 16*blockBytes
	l, _ := open(t, disk, opt)
	a := newToy(1)
	flush(t, l, a.create(9))
	flush(t, l, a.add("not synced"))
	require.NoError(t, l.Mark())
	l, rep := open(t, simOf(disk.Durable()), opt)
	assert.Empty(t, rep.Damages)
	assert.Equal(t, NoDoubt, l.State(1).Doubt.Kind)
	assert.Empty(t, load(t, l, 1, 0))
}

func TestEveryFlushThatMayNotBeDurableIsWrittenAgain(t *testing.T) { // raft:G12, raft:D14
	disk := newSim()
	opt := small(1)
	opt.Fsync, opt.SegmentBytes = FsyncNo, 16*blockBytes
	l, _ := open(t, disk, opt)
	a := newToy(1)
	flush(t, l, a.create(9))
	for _, text := range []string{"one", "two", "three"} {
		flush(t, l, a.add(text))
	}
	disk.Kill()
	open(t, disk, opt)
	l, _ = open(t, simOf(disk.Durable()), opt)
	assert.Equal(t, []string{"one", "two", "three"}, load(t, l, 1, 0))
}

func TestANewLifeIsNotMarkedAsClosed(t *testing.T) { // raft:D14
	disk := newSim()
	opt := small(1)
	opt.Fsync, opt.SegmentBytes = FsyncNo, 16*blockBytes
	l, _ := open(t, disk, opt)
	flush(t, l, newToy(1).create(9))
	require.NoError(t, l.Close("update"))
	open(t, disk, opt)
	opt.Boot[0] = 2
	l, rep := open(t, simOf(disk.Durable()), opt)
	assert.True(t, rep.PowerCut)
	assert.Empty(t, rep.Reason)
	assert.Equal(t, Tail, l.State(1).Doubt.Kind)
}

func TestAFlushIsValidOnlyAtItsPlace(t *testing.T) { // raft:D3, raft:D7
	l, _ := open(t, newSim(), small(1))
	l.Append(newToy(1).create(9))
	h := flushHead{salt: 7, number: 3, synced: 1, records: l.records, groups: l.groups, life: 2}
	p := sealFlush(l.buf, &h, 5, 2*blockBytes)
	head, ok := parseHead(p, 7, 5, 2*blockBytes)
	require.True(t, ok)
	require.Equal(t, h, head)
	require.Nil(t, checkFlush(p, &h, 5, 2*blockBytes))
	for _, at := range []place{{8, 5, 2 * blockBytes}, {7, 6, 2 * blockBytes}, {7, 5, 3 * blockBytes}} {
		_, ok := parseHead(p, at.salt, at.segment, at.offset)
		assert.False(t, ok, "%+v", at)
		_, _, ok = parseTrailer(p, at.salt, 0, at.segment, at.offset+int64(len(p)))
		assert.False(t, ok, "%+v", at)
		moved := h
		moved.salt = at.salt
		assert.NotNil(t, checkFlush(p, &moved, at.segment, at.offset), "%+v", at)
	}
}

func TestAnInstalledSnapshotKeepsVoteAndDoubt(t *testing.T) { // raft:J52, raft:I8, raft:G19
	begun := func(y *toy) *Save {
		y.h.Last, y.h.Chain = 20, 9
		return &Save{Group: 1, Reset: &Reset{Replica: 9, Point: Point{Index: 20, Term: 1, Chain: 9}}, Hard: y.h}
	}
	l, _ := open(t, newSim(), small(1))
	a := newToy(1)
	flush(t, l, a.create(9), a.vote(5))
	s := begun(a)
	s.Hard.Vote = 6
	l.Append(s)
	assert.PanicsWithError(t, "persist: hard record of group 1: second vote in term 2: for 6 after 5", func() { l.Flush() })

	l, _ = open(t, newSim(), small(1))
	a = newToy(1)
	flush(t, l, a.create(9), &Save{Group: 1, Doubt: &Doubt{Kind: Votes, Cause: "damage"}, Hard: a.h})
	flush(t, l, begun(a))
	assert.Equal(t, Doubt{Kind: Votes, Cause: "damage"}, l.State(1).Doubt)
	flush(t, l, a.create(10))
	assert.Equal(t, Doubt{}, l.State(1).Doubt, "a new replica has no doubt")
}

func TestDamagedDataInTheLastFlushAffectsOnlyItsGroup(t *testing.T) { // raft:G2, raft:I27
	disk := newSim()
	l, _ := open(t, disk, small(1))
	a, b, c := newToy(1), newToy(2), newToy(3)
	flush(t, l, a.create(9), b.create(8), c.create(7))
	flush(t, l, b.add("before"), a.add("rots"))
	require.NoError(t, l.Close(""))
	image := disk.Durable()
	segment, off := find(t, image, "rots")
	image.Flip(segment, off, 1)
	l, _ = open(t, simOf(image), small(2))
	assert.Equal(t, Votes, l.State(1).Doubt.Kind)
	assert.Equal(t, NoDoubt, l.State(2).Doubt.Kind)
	assert.Equal(t, NoDoubt, l.State(3).Doubt.Kind)
	assert.Equal(t, []string{"before"}, load(t, l, 2, 0))
}

func TestALogIsOnlyCreatedForAnIdentity(t *testing.T) {
	disk, opt := newSim(), small(1)
	id := opt.New
	opt.New = Identity{}
	_, _, err := Open(disk, opt)
	require.ErrorIs(t, err, fs.ErrNotExist)
	assert.Empty(t, disk.Seen().Names())
	l, _ := open(t, disk, small(1))
	require.NoError(t, l.Close(""))
	l, _ = open(t, disk, opt)
	assert.Equal(t, id, l.Identity(), "a restart finds the number of shards")
}
