package persist

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/vfs"
)

// testChain replaces raft.NextChain.
func testChain(before, index, term uint64, kind EntryKind, sum uint32) uint64 {
	h := before ^ 0x9e3779b97f4a7c15
	for _, v := range []uint64{index, term, uint64(kind), uint64(sum)} {
		h = (h ^ v) * 0xff51afd7ed558ccd
		h ^= h >> 32
	}
	return h
}

// small returns options for segments that hold two or three flushes.
func small(seed uint64) Options {
	return Options{New: Identity{Repl: [20]byte{1}, Node: [20]byte{2}, Shards: 12}, Boot: [16]byte{1}, SegmentBytes: 3 * blockBytes, MaxBytes: 6 * blockBytes,
		Seed: seed, Chain: testChain}
}

// roomy is like small, but the first segment has room for many flushes.
func roomy() Options {
	opt := small(1)
	opt.SegmentBytes = 16 * blockBytes
	return opt
}

// simOf returns a disk without faults that has the content of an image.
func simOf(image *vfs.Image) *vfs.Sim { return vfs.NewSim(image, vfs.Faults{}, vfs.Mildest) }

func newSim() *vfs.Sim { return simOf(nil) }

// oneReplica returns a new log with the options roomy, in which group 1 has replica 9.
func oneReplica(t *testing.T) (*vfs.Sim, *Log, *toy) {
	disk, a := newSim(), newToy(1)
	l, _ := open(t, disk, roomy())
	flush(t, l, a.create(9))
	return disk, l, a
}

func open(t *testing.T, d vfs.Disk, opt Options) (*Log, *Report) {
	t.Helper()
	l, rep, err := Open(d, opt)
	require.NoError(t, err)
	return l, rep
}

// toy makes the Saves of one replica, like a raft.Machine.
type toy struct {
	g      Group
	id     uint64
	h      Hard
	terms  map[uint64]uint64
	chains map[uint64]uint64
	floor  uint64
}

func newToy(g Group) *toy {
	return &toy{g: g, terms: map[uint64]uint64{}, chains: map[uint64]uint64{0: 0}}
}

func (y *toy) create(id uint64) *Save {
	*y = *newToy(y.g)
	y.id, y.h = id, Hard{Term: 1}
	return &Save{Group: y.g, Reset: &Reset{Replica: id}, Hard: y.h}
}

// add returns a Save with one entry for each text, in the replica's term.
func (y *toy) add(data ...string) *Save {
	s := &Save{Group: y.g}
	for _, text := range data {
		e := Entry{Index: y.h.Last + 1, Term: y.h.Term, Sum: sumOf([]byte(text)), Kind: Command, Data: []byte(text)}
		if text == "config" {
			e.Kind = ConfigEntry
		}
		y.h.Chain = testChain(y.h.Chain, e.Index, e.Term, e.Kind, e.Sum)
		y.h.Last = e.Index
		y.terms[e.Index], y.chains[e.Index] = e.Term, y.h.Chain
		s.Entries = append(s.Entries, e)
	}
	y.h.Commit = max(y.h.Commit, y.h.Last/2)
	s.Hard = y.h
	return s
}

// replace returns a Save that truncates the log after an index and adds entries of the next term.
func (y *toy) replace(to uint64, data ...string) *Save {
	y.h.Term++
	y.h.Vote, y.h.Last, y.h.Chain, y.h.Commit = 7, to, y.chains[to], min(y.h.Commit, to)
	s := y.add(data...)
	s.Truncate = &to
	return s
}

func (y *toy) vote(id uint64) *Save {
	y.h.Term++
	y.h.Vote = id
	return &Save{Group: y.g, Hard: y.h}
}

// snap writes a snapshot file and returns the Save that names it.
func (y *toy) snap(d vfs.Disk, at uint64) (*Save, error) {
	content := fmt.Appendf(nil, "state of group %d at %d", y.g, at)
	y.floor = at
	s := &Snap{Point: Point{Index: at, Term: y.terms[at], Chain: y.chains[at], Config: []byte("members")}, Bytes: uint64(len(content)), Sum: 9, Info: []byte("i")}
	if err := d.MakeDir(snapDir(y.g)); err != nil {
		return nil, err
	}
	name := SnapName(y.g, at, s.Term)
	f, err := d.Open(name+".tmp", vfs.Create)
	if err != nil {
		return nil, err
	}
	_, err = f.WriteAt(content, 0)
	return &Save{Group: y.g, Snap: s, Hard: y.h}, errors.Join(err, f.Sync(), f.Close(), d.Rename(name+".tmp", name), d.SyncDir(snapDir(y.g)))
}

func (y *toy) drop() *Save {
	s := &Save{Group: y.g, Drop: y.id}
	y.id = 0
	return s
}

// copied returns a copy of a State that the log cannot change. Empty slices become nil.
func copied(s *State) State {
	c := *s
	c.Runs, c.Configs = append([]Run(nil), s.Runs...), append([]Config(nil), s.Configs...)
	return c
}

// states returns copies of all States.
func states(l *Log) (all []State) {
	for _, g := range l.Groups() {
		all = append(all, copied(l.State(g)))
	}
	return all
}

func flush(t *testing.T, l *Log, saves ...*Save) {
	t.Helper()
	for _, s := range saves {
		l.Append(s)
	}
	require.NoError(t, l.Flush())
}

func load(t *testing.T, l *Log, g Group, after uint64) (all []string) {
	t.Helper()
	entries, _, err := l.Load(g, after, 1<<20)
	require.NoError(t, err)
	for i, e := range entries {
		require.Equal(t, after+1+uint64(i), e.Index)
		all = append(all, string(e.Data))
	}
	return all
}

func TestTheNextLifeFindsAllFlushes(t *testing.T) { // seed:A3, seed:X16
	disk := newSim()
	l, rep := open(t, disk, small(1))
	assert.True(t, rep.Fresh)
	assert.Equal(t, uint32(1), rep.Life)
	a, b := newToy(1), newToy(2)
	flush(t, l, a.create(65537), b.create(65538))
	flush(t, l, a.add("one", "two", "config", "three"), b.add("eins"))
	flush(t, l, a.replace(3, "drei", "vier"), b.vote(3))
	want := states(l)
	require.Len(t, want, 2)
	assert.Equal(t, State{Group: 1, Replica: 65537, Hard: a.h, LastTerm: 2, Runs: []Run{{1, 1}, {2, 4}}, Configs: []Config{{3, []byte("config")}}}, want[0])
	assert.Equal(t, []string{"one", "two", "config", "drei", "vier"}, load(t, l, 1, 0))
	require.NoError(t, l.Close("done"))
	require.Equal(t, errClosed, l.Flush())

	l, rep = open(t, disk, small(2))
	assert.Equal(t, Report{Life: 2, Reason: "done", Flushes: rep.Flushes, Bytes: rep.Bytes}, *rep)
	assert.Equal(t, want, states(l))
	assert.Equal(t, []string{"config", "drei", "vier"}, load(t, l, 1, 2))
	assert.Equal(t, []string{"eins"}, load(t, l, 2, 0))
	assert.Equal(t, small(1).New, l.Identity())
	flush(t, l, a.add("fünf"))
	assert.Equal(t, []string{"vier", "fünf"}, load(t, l, 1, 4))
	_, _, err := Open(disk, small(3))
	assert.ErrorIs(t, err, vfs.ErrLocked)
}

// A start may fail at any operation, and the same process may then try again.
func TestAClosedLogAndAFailedStartLeaveNoFileOpen(t *testing.T) { // raft:I20
	steps := history(vfs.Seeded(1))
	p := &player{disk: newSim(), opt: small(1)}
	require.NoError(t, p.play(steps))
	require.NoError(t, p.log.Close(""))
	assert.Empty(t, p.disk.Handles())
	image := p.disk.Seen()
	whole := simOf(image)
	open(t, whole, small(2))
	for op := 1; op <= whole.Ops(); op++ {
		disk := vfs.NewSim(image, vfs.Faults{Points: []vfs.Point{{Op: op, Kind: vfs.IOError}}}, vfs.Mildest)
		l, _, err := Open(disk, small(2))
		if err != nil {
			require.ErrorIs(t, err, vfs.ErrIO)
			require.Empty(t, disk.Handles(), "operation %d: %v", op, err)
			l, _, err = Open(disk, small(2))
			require.NoError(t, err, "the lock must be free after operation %d failed", op)
		}
		disk.Faults.Points = nil
		require.NoError(t, l.Close(""))
		require.Empty(t, disk.Handles())
	}
}
