package persist

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/persist/vfs"
)

const sectorBytes = 512

func yes() bool { return true }

// packing returns options for a log whose first segment is packed and has room for many flushes.
func packing() Options {
	opt := roomy()
	opt.Fsync, opt.Packs = FsyncEverySec, yes
	return opt
}

// packedLog returns a new log with the options packing, in which group 1 has replica 9.
func packedLog(t *testing.T) (*vfs.Sim, *Log, *toy) {
	disk, a := newSim(), newToy(1)
	l, _ := open(t, disk, packing())
	flush(t, l, a.create(9))
	return disk, l, a
}

// versions returns the versions of the segments, the oldest first.
func versions(t *testing.T, disk *vfs.Sim, l *Log) (all []byte) {
	for _, seg := range l.segments {
		p, ok := disk.Seen().Bytes(segmentName(seg.number))
		require.True(t, ok)
		all = append(all, p[8])
	}
	return all
}

func TestPackedFlushesShareABlockUntilItIsSynced(t *testing.T) {
	_, l, a := packedLog(t)
	start := l.segment().end
	require.Zero(t, start%blockBytes)
	for range 10 {
		flush(t, l, a.add("12345678"))
	}
	const entry, hard = recordHeader + 8, recordHeader + 32
	assert.Equal(t, start+10*(flushHeader+entry+hard+flushTrailer), l.segment().end)
	require.NoError(t, l.Sync())
	assert.Equal(t, start+blockBytes, l.segment().end)
}

func TestOnlyWeakPoliciesPackAndOnlyIfAllowed(t *testing.T) {
	disk, allowed, a := newSim(), false, newToy(1)
	opt := small(1)
	opt.Fsync, opt.Packs = FsyncEverySec, func() bool { return allowed }
	l, _ := open(t, disk, opt)
	flush(t, l, a.create(9))
	next := func() { flush(t, l, a.add(strings.Repeat("x", 2*blockBytes))) }
	next()
	allowed = true
	next()
	require.NoError(t, l.SetFsync(FsyncAlways))
	next()
	require.NoError(t, l.SetFsync(FsyncNo))
	next()
	assert.Equal(t, []byte{2, 2, 3, 2, 3}, versions(t, disk, l))

	want := states(l)
	disk.Kill()
	opt.Packs = nil
	l, rep := open(t, disk, opt)
	assert.Empty(t, rep.Damages)
	assert.Equal(t, want, states(l))
	assert.Len(t, load(t, l, 1, 0), 4)
	assert.Equal(t, []byte{2, 2, 3, 2, 3, 3}, versions(t, disk, l), "a start does not know the level of its cluster")
}

// Padded, the 200 flushes would take 800 KiB.
func TestAStartWritesPackedFlushesAgainWithoutPadding(t *testing.T) { // raft:G12, raft:D14
	disk, l, a := packedLog(t)
	for i := range 200 {
		flush(t, l, a.add(fmt.Sprint(i)))
	}
	disk.Kill()
	l, _ = open(t, disk, roomy())
	assert.Len(t, l.segments, 2)
	l, _ = open(t, simOf(disk.Durable()), roomy())
	assert.Len(t, load(t, l, 1, 0), 200)
}

// shortFlushes returns a history in which most flushes share their sectors with others.
func shortFlushes(pick vfs.Pick) (all []step) {
	for i, s := range history(pick) {
		if all = append(all, s); i > 0 {
			for range pick(4) {
				all = append(all, step{[]string{"add", "add", "add", "sync"}[pick(4)], Group(1 + pick(2))})
			}
		}
	}
	return all
}

// packedPlayer returns a player under a weak policy. With an odd seed, its log has padded segments until the first restart.
func packedPlayer(seed uint64, faults vfs.Faults) *player {
	opt := small(1)
	opt.Fsync, opt.SegmentBytes = []Policy{FsyncEverySec, FsyncNo}[seed/2%2], []int64{5, 3, 2}[seed%3]*blockBytes
	return &player{disk: vfs.NewSim(nil, faults, vfs.Seeded(seed)), opt: opt, packsFrom: 1 + seed%2}
}

// packedHistory returns the steps for the packedPlayer of a seed.
func packedHistory(seed uint64) []step {
	steps := shortFlushes(vfs.Seeded(seed))
	if seed%2 == 1 {
		steps = append([]step{{"create", 1}, {"add", 1}, {"kill", 1}}, steps...)
	}
	return steps
}

func TestEveryFaultLeavesAPackedLogThatStarts(t *testing.T) { // raft:I28, raft:D1, raft:D2, raft:D3, raft:D8, raft:D9, raft:D10, raft:D14
	simtest.Slow(t)
	for n := range uint64(3 + *histories/4) {
		seed := *first + n
		steps, whole := packedHistory(seed), packedPlayer(seed, vfs.Faults{})
		require.NoError(t, whole.play(steps), "seed %d: %v", seed, steps)
		for op := 1; op <= whole.disk.Ops(); op++ {
			for _, kind := range []vfs.Kind{vfs.Crash, []vfs.Kind{vfs.IOError, vfs.NoSpace}[(seed+uint64(op))%2]} {
				p := packedPlayer(seed, vfs.Faults{Points: []vfs.Point{{Op: op, Kind: kind}}, Tears: vfs.AllTears, Garbage: true, Stale: seed%5 == 2})
				err := p.play(steps)
				if err == nil {
					continue // the fault had no effect, or a deletion failed
				}
				require.True(t, errors.Is(err, vfs.ErrPowerOff) || errors.Is(err, vfs.ErrIO) || errors.Is(err, vfs.ErrNoSpace), "%v", err)
				where := fmt.Sprintf("seed %d, fault %d in operation %d: %v", seed, kind, op, steps)
				require.NoError(t, p.check(p.disk.Seen(), 1), "the process ends; %s", where)
				for image := range uint64(3) {
					require.NoError(t, p.check(p.disk.Survivors(vfs.Seeded(image<<16+uint64(op))), 2), "survivors %d; %s", image, where)
				}
			}
		}
	}
}

func TestCrashesInTheRecoveryOfAPackedLog(t *testing.T) { // raft:D13
	for seed := range uint64(*histories) * 4 {
		steps, pick, p := packedHistory(seed), vfs.Seeded(seed), packedPlayer(seed, vfs.Faults{Tears: vfs.AllTears, Garbage: true})
		p.disk.Faults.PerMille[vfs.Crash] = 20
		for err := p.play(steps); err != nil; {
			require.ErrorIs(t, err, vfs.ErrPowerOff, "seed %d: %v", seed, steps)
			if pick(2) == 0 {
				p.disk.Kill()
			} else {
				p.disk.PowerCut()
			}
			require.NoError(t, p.check(p.disk.Survivors(pick), 2), "seed %d: %v", seed, steps)
			_, _, err = Open(p.disk, p.opt)
		}
	}
}

func TestMisdirectedAndDamagedPackedFlushesAreFound(t *testing.T) { // raft:D7
	steps := []step{{"create", 1}, {"create", 2}, {"add", 1}, {"add", 2}, {"sync", 1}, {"add", 1}, {"large", 2}, {"add", 1}, {"add", 2}}
	whole, found := packedPlayer(0, vfs.Faults{}), 0
	require.NoError(t, errors.Join(whole.play(steps), whole.log.Close("")))
	open(t, whole.disk, whole.opt)
	for _, kind := range []vfs.Kind{vfs.Misdirect, vfs.Rot} {
		for op := 1; op <= whole.disk.Ops(); op++ {
			p := packedPlayer(0, vfs.Faults{Points: []vfs.Point{{Op: op, Kind: kind}}})
			require.NoError(t, errors.Join(p.play(steps), p.log.Close("")))
			l, rep, err := Open(p.disk, p.opt)
			if err != nil || len(rep.Damages) > 0 {
				found++
				continue
			}
			for _, want := range states(p.log) {
				assert.Equal(t, want.Hard, l.State(want.Group).Hard, "fault of kind %d in operation %d", kind, op)
			}
		}
	}
	assert.Greater(t, found, 5)
}

// somePackedLog is someLog with flushes that share their sectors, in one padded and three packed segments.
func somePackedLog(t *testing.T) (image *vfs.Image, want []State, texts map[Group][]string) {
	disk, opt := newSim(), small(1)
	opt.MaxBytes, opt.Fsync = 1<<30, FsyncEverySec
	l, _ := open(t, disk, opt)
	a, b, c := newToy(1), newToy(2), newToy(3)
	flush(t, l, a.create(100), b.create(200), c.create(300))
	l.opt.Packs = yes
	flush(t, l, a.add("a1"))
	flush(t, l, a.add("a2"), b.add("b1"))
	flush(t, l, b.add("b2"))
	flush(t, l, c.add("c1"))
	flush(t, l, a.add("a3"), b.add(strings.Repeat("b3", 300)))
	flush(t, l, c.vote(5))
	flush(t, l, a.replace(2, "A3"))
	flush(t, l, a.add("A4"))
	flush(t, l, b.add("b4"), c.add("c2"))
	require.NoError(t, l.Sync())
	flush(t, l, a.add("A5"))
	flush(t, l, b.add("b5"))
	require.Equal(t, []byte{2, 3, 3, 3}, versions(t, disk, l))
	want, texts = states(l), map[Group][]string{1: load(t, l, 1, 0), 2: load(t, l, 2, 0), 3: load(t, l, 3, 0)}
	require.NoError(t, l.Close(""))
	return disk.Durable(), want, texts
}

func TestEachFlippedByteOfAPackedLogIsReportedOrHarmless(t *testing.T) { // raft:D4, raft:D6, raft:I24
	image, want, texts := somePackedLog(t)
	reported := 0
	for _, name := range segmentsOf(image)[1:] {
		content, _ := image.Bytes(name)
		for off := range content {
			if content[off] == 0 && off%(*stride*4) != 0 || off%(1+*stride/8) != 0 {
				continue
			}
			damaged := image.Clone()
			damaged.Flip(name, off, 1<<(off%8))
			hit, rep, err := checkStart(damaged, want, texts)
			require.NoError(t, err, "%s, byte %d", name, off)
			require.NotNil(t, rep, "%s, byte %d: one flipped bit must not stop the node", name, off)
			if content[off] != 0 {
				require.NotEmpty(t, rep.Damages, "%s, byte %d", name, off)
				reported++
			}
			require.Less(t, len(hit), 3, "%s, byte %d: no flush has entries of all groups", name, off)
		}
	}
	assert.Greater(t, reported, 100)
}

func TestALostSectorOfPackedFlushesIsNeverSilent(t *testing.T) { // raft:D4, raft:D6, raft:D11
	image, want, texts := somePackedLog(t)
	for _, name := range segmentsOf(image)[1:] {
		content, _ := image.Bytes(name)
		for off := 0; off < len(content); off += sectorBytes {
			if allZero(content[off : off+sectorBytes]) {
				continue
			}
			for what, bad := range map[string][]byte{
				"zeros":   append(append(bytes.Clone(content[:off]), zeroBlock[:sectorBytes]...), content[off+sectorBytes:]...),
				"shifted": append(append(bytes.Clone(content[:off]), content[blockBytes+8:][:sectorBytes]...), content[off+sectorBytes:]...),
				"the end": content[:off+100],
			} {
				damaged := image.Clone()
				damaged.Put(name, bad)
				_, rep, err := checkStart(damaged, want, texts)
				require.NoError(t, err, "%s, %s at %d", name, what, off)
				assert.True(t, rep == nil || len(rep.Damages) > 0 || what == "the end", "%s, %s at %d", name, what, off)
			}
		}
	}
}

func TestTheNeighboursOfADamagedPackedFlushAreRead(t *testing.T) { // raft:G2
	image, want, texts := somePackedLog(t)
	name, off := find(t, image, "c1")
	for at, groups := range map[int][]Group{off: {3}, off - recordHeader + 9: {3}, off - recordHeader - flushHeader: nil} {
		damaged := image.Clone()
		damaged.Flip(name, at, 1)
		hit, rep, err := checkStart(damaged, want, texts)
		require.NoError(t, err)
		assert.Equal(t, groups, hit, "byte %d", at)
		assert.Len(t, rep.Damages, 1)
	}
}

func TestAFlushInAValueIsNotTakenForOne(t *testing.T) { // raft:D3
	disk, l, a := packedLog(t)
	start := l.segment().end
	flush(t, l, a.add("one"))
	content, _ := disk.Seen().Bytes("log/1.seg")
	second := l.segment().end
	flush(t, l, a.add(string(content[start:second])))
	l, rep := open(t, simOf(zeroed(disk.Seen(), int(second), int(second)+flushHeader)), packing())
	assert.Equal(t, 3, rep.Flushes, "the table, the creation and the first entry")
	assert.Equal(t, []string{"one"}, load(t, l, 1, 0))
}

// A process that is killed in a write leaves its first pages, and a packed flush may cross the end of a page anywhere.
func TestAPackedFlushThatIsCutOffCausesNoDoubt(t *testing.T) { // raft:D2
	for _, synced := range []bool{false, true} {
		disk, l, a := packedLog(t)
		flush(t, l, a.add("one"))
		if synced {
			require.NoError(t, l.Sync())
		}
		start := int(l.segment().end)
		flush(t, l, a.add("two"))
		end := int(l.segment().end)
		for cut := start + wordBytes; cut < end; cut += wordBytes {
			l, rep := open(t, simOf(zeroed(disk.Seen(), cut, end)), packing())
			require.NotNil(t, rep.Torn, "after %d bytes", cut-start)
			require.Equal(t, Doubt{}, l.State(1).Doubt, "after %d bytes", cut-start)
			require.Equal(t, []string{"one"}, load(t, l, 1, 0))
		}
	}
}

func TestDamageAtTheEndOfAPackedLogIsNeverSilent(t *testing.T) { // raft:I24
	for _, synced := range []bool{false, true} {
		disk, l, a := packedLog(t)
		flush(t, l, a.add("one"))
		if synced {
			require.NoError(t, l.Sync())
		}
		start := int(l.segment().end)
		flush(t, l, a.add("two"))
		for off := start - 64; off < int(l.segment().end); off += 3 {
			damaged := disk.Seen()
			damaged.Flip("log/1.seg", off, 1<<(off%8))
			l, _ := open(t, simOf(damaged), packing())
			s := l.State(1)
			require.True(t, s.Hard.Last == 2 || s.Doubt.Kind != NoDoubt, "byte %d: entries are lost without a doubt", off-start)
		}
	}
}

func TestAPackedLogOpensOnAFullDisk(t *testing.T) { // raft:D9
	disk, l, a := packedLog(t)
	for life := range 3 {
		flush(t, l, a.add("one"))
		flush(t, l, a.add("two"))
		disk.Kill()
		disk.Faults.Capacity = disk.Used()
		var rep *Report
		l, rep = open(t, disk, packing())
		require.False(t, rep.TailDamaged)
		require.Len(t, load(t, l, 1, 0), 2*(life+1))
	}
}

func TestShortFlushesShareAStretch(t *testing.T) { // raft:I20
	_, l, a := packedLog(t)
	var want []string
	for i := range 64 {
		want = append(want, fmt.Sprint(i))
		flush(t, l, a.add(want[i]))
	}
	assert.Len(t, l.replicas[1].stretches, 4)
	flush(t, l, a.replace(20, "new"))
	assert.Equal(t, append(want[18:20:20], "new"), load(t, l, 1, 18))
}

func TestASyncCoversOnlyTheFlushesBeforeIt(t *testing.T) { // raft:D14
	disk, l, a := packedLog(t)
	flush(t, l, a.add("before"))
	s, number := l.BeginSync(), l.Number()
	s.Run()
	l.Append(a.add("during"))
	require.False(t, l.Waits())
	require.NoError(t, l.Flush())
	assert.Panics(t, func() { l.Sync() })
	require.NoError(t, l.Synced(s))
	assert.Equal(t, number, l.Durable())
	require.NoError(t, l.Mark())

	disk.Faults.Tears, disk.Faults.Garbage = vfs.AllTears, true
	vfs.Each(100, func(pick vfs.Pick) {
		l, rep := open(t, simOf(disk.Survivors(pick)), packing())
		require.Empty(t, rep.Damages)
		require.Equal(t, "before", load(t, l, 1, 0)[0])
	})
}

func TestWaitsForetellsEachSync(t *testing.T) {
	_, l, a := packedLog(t)
	for i, s := range []*Save{a.add("one"), a.vote(3), a.add("two"), a.replace(1, "three"), a.add(strings.Repeat("x", 16*blockBytes)),
		newToy(2).create(9), a.add("four"), a.add("config"), a.drop()} {
		l.Append(s)
		waits, durable := l.Waits(), l.Durable()
		require.NoError(t, l.Flush())
		assert.Equal(t, l.Durable() > durable, waits, "Save %d", i)
	}
}

func TestAFailedSyncBesideTheLogEndsTheLife(t *testing.T) { // raft:D8
	disk, l, a := packedLog(t)
	flush(t, l, a.add("one"))
	s, durable := l.BeginSync(), l.Durable()
	disk.Faults.Points = []vfs.Point{{Op: disk.Ops() + 1, Kind: vfs.IOError}}
	s.Run()
	require.ErrorIs(t, l.Synced(s), vfs.ErrIO)
	assert.ErrorIs(t, l.Sync(), vfs.ErrIO)
	assert.Equal(t, durable, l.Durable())
}
