package persist

import (
	"errors"
	"flag"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/persist/vfs"
)

var (
	histories = flag.Int("persist.histories", 4, "number of random histories in which the log crashes at each operation")
	first     = flag.Uint64("persist.from", 0, "seed of the first history")
	images    = flag.Int("persist.images", 40, "number of disk images to check after each crash, at most")
)

// step is one step of a history.
type step struct {
	what string
	g    Group
}

// history returns random steps for two groups. They include at most one drop and one restart.
func history(pick vfs.Pick) []step {
	all := []step{{"create", 1}, {"create", 2}}
	dropped, restarted := false, false
	for range 6 {
		s := step{[]string{"add", "add", "large", "replace", "vote", "snap", "both", "drop", "kill", "close", "fsync"}[pick(11)], Group(1 + pick(2))}
		switch s.what {
		case "drop":
			if dropped {
				s.what = "snap"
			}
			dropped = true
		case "kill", "close":
			if restarted {
				s.what = "large"
			}
			restarted = true
		}
		all = append(all, s)
	}
	return append(all, step{"snap", 1}, step{"snap", 2}, step{"add", 1})
}

// player runs a history, and records the states that may be found after a crash.
type player struct {
	disk  *vfs.Sim
	opt   Options
	log   *Log
	toys  [3]*toy
	after map[uint64][]State // the states after each flush, by its number
	acked uint64             // number of the last flush known to be durable
	lives uint64

	packsFrom uint64 // the first life that may write packed segments; 0: none may
}

func (p *player) open() error {
	p.lives++
	p.opt.Seed = p.lives
	if p.lives == p.packsFrom {
		p.opt.Packs = yes
	}
	l, rep, err := Open(p.disk, p.opt)
	if err != nil {
		return err
	}
	if len(rep.Damages) > 0 {
		return rep.Damages[0]
	}
	p.log = l
	p.note(l.Number())
	return nil
}

func (p *player) note(number uint64) {
	p.after[number] = states(p.log)
	p.acked = p.log.Durable()
}

func (p *player) flush(saves ...*Save) error {
	for _, s := range saves {
		p.log.Append(s)
	}
	number := p.log.Number() + 1
	err := p.log.Flush()
	p.note(number) // also after an error, because the flush may be on disk
	return err
}

// play runs the steps until one fails.
func (p *player) play(steps []step) error {
	p.after = map[uint64][]State{0: nil}
	for g := range p.toys {
		p.toys[g] = newToy(Group(g))
	}
	if err := p.open(); err != nil {
		return err
	}
	for i, s := range steps {
		if err := p.step(s, fmt.Sprint(i)); err != nil {
			return err
		}
	}
	return nil
}

func (p *player) step(s step, text string) error {
	y := p.toys[s.g]
	if y.id == 0 && s.what != "create" && s.what != "kill" && s.what != "close" && s.what != "fsync" {
		s.what = "create"
	}
	switch s.what {
	case "create":
		return p.flush(y.create(uint64(s.g)<<16 + 100*p.lives + uint64(len(p.after))))
	case "add":
		return p.flush(y.add(text))
	case "large":
		return p.flush(y.add(strings.Repeat(text, 3000), "config"), y.add(strings.Repeat("+", 1500)))
	case "replace":
		if y.h.Last > y.floor {
			return p.flush(y.replace(y.floor+(y.h.Last-y.floor)/2, "new"+text))
		}
		return p.flush(y.replace(y.h.Last))
	case "vote":
		return p.flush(y.vote(5))
	case "both":
		if other := p.toys[3-s.g]; other.id != 0 {
			return p.flush(y.add("a"+text), other.vote(6), y.add("b"+text))
		}
		return p.flush(y.add("a" + text))
	case "snap":
		return p.snap(y)
	case "drop":
		if err := p.flush(y.drop()); err != nil {
			return err
		}
		return p.log.Sweep(s.g)
	case "close":
		if err := p.log.Close("because"); err != nil {
			return err
		}
		return p.open()
	case "fsync":
		p.opt.Fsync = (p.opt.Fsync + 1) % 3
		defer func() { p.acked = p.log.Durable() }()
		return p.log.SetFsync(p.opt.Fsync)
	case "sync":
		defer func() { p.acked = p.log.Durable() }()
		return p.log.Sync()
	case "kill":
		p.disk.Kill()
		return p.open()
	}
	panic(s.what)
}

func (p *player) snap(y *toy) error {
	if y.h.Last == y.floor {
		return p.flush(y.vote(4))
	}
	s, err := y.snap(p.disk, y.h.Last)
	if err != nil {
		return err
	}
	err = p.flush(s)
	for _, step := range []func() error{p.log.Clean, p.log.Sync, func() error { p.acked = p.log.Durable(); return p.log.Sweep(y.g) }} {
		if err == nil {
			err = step()
		}
	}
	return err
}

// check opens the log that a crash has left. Its states must be those after one of the flushes from the last
// acknowledged one on (raft:I28), and it must accept new entries.
func (p *player) check(image *vfs.Image, boot byte) error {
	disk := simOf(image)
	opt := p.opt
	opt.Boot[0], opt.Seed = boot, 99
	l, rep, err := Open(disk, opt)
	if err != nil {
		return fmt.Errorf("open: %w", err)
	}
	if len(rep.Damages) > 0 {
		return rep.Damages[0]
	}
	got, found := states(l), false
	for i := range got {
		if tail := got[i].Doubt.Kind == Tail; tail != ((rep.PowerCut || rep.TailDamaged) && got[i].Replica != 0) {
			return fmt.Errorf("unexpected doubt %v of group %d", got[i].Doubt, got[i].Group)
		}
		got[i].Doubt = Doubt{}
	}
	for number, want := range p.after {
		found = found || number >= p.acked && reflect.DeepEqual(want, got)
	}
	if !found {
		return fmt.Errorf("flush %d was acknowledged; found %+v, which is none of the later states %+v", p.acked, got, p.after)
	}
	for _, s := range got {
		if s.Replica == 0 {
			continue
		}
		entries, _, err := l.Load(s.Group, s.Floor.Index, 1<<20)
		if err != nil || uint64(len(entries)) != s.Hard.Last-s.Floor.Index {
			return fmt.Errorf("group %d: found %d entries above index %d: %v", s.Group, len(entries), s.Floor.Index, err)
		}
		y := toy{g: s.Group, id: s.Replica, h: s.Hard, terms: map[uint64]uint64{}, chains: map[uint64]uint64{}}
		l.Append(y.add("more"))
	}
	if err := l.Flush(); err != nil {
		return err
	}
	want := states(l)
	disk.Kill()
	if l, _, err = Open(disk, opt); err != nil {
		return fmt.Errorf("open again: %w", err)
	}
	if got := states(l); !reflect.DeepEqual(want, got) {
		return fmt.Errorf("wrote %+v, but found %+v after a restart", want, got)
	}
	return nil
}

// This test covers raft:I28, raft:D1, raft:D2, raft:D10, raft:G1, raft:G5, raft:G6 and raft:G12 for small histories: it
// checks many disk images after a crash in each operation. Each page and each name survives independently of the
// others.
func TestEveryCrashLeavesALogThatStarts(t *testing.T) { // seed:A3, seed:X16, seed:D2
	total := 0
	for n := range uint64(simtest.Rounds(*histories)) {
		seed := *first + n
		policy := []Policy{FsyncAlways, FsyncAlways, FsyncEverySec, FsyncNo}[seed%4]
		steps := history(vfs.Seeded(seed))
		start := func(points ...vfs.Point) *player {
			opt := small(1)
			opt.Fsync, opt.SegmentBytes = policy, []int64{3, 2, 5}[seed%3]*blockBytes
			faults := vfs.Faults{Points: points, Tears: []int{1, 4}, Garbage: seed%2 == 1, Stale: seed%5 == 2}
			return &player{disk: vfs.NewSim(nil, faults, vfs.Seeded(seed)), opt: opt}
		}
		whole := start()
		require.NoError(t, whole.play(steps), "seed %d: %v", seed, steps)
		for op := 1; op <= whole.disk.Ops(); op++ {
			p := start(vfs.Point{Op: op, Kind: vfs.Crash})
			err := p.play(steps)
			if err == nil {
				continue // the operation was a deletion whose error is ignored
			}
			require.ErrorIs(t, err, vfs.ErrPowerOff, "seed %d, operation %d: %v", seed, op, steps)
			total += vfs.Each(*images, func(pick vfs.Pick) {
				if err := p.check(p.disk.Survivors(pick), 2); err != nil {
					require.NoError(t, err, "seed %d (%v), crash in operation %d: %v", seed, policy, op, steps)
				}
			})
			for more := range uint64(4) { // random images, beside the first ones in order
				if err := p.check(p.disk.Survivors(vfs.Seeded(more)), 2); err != nil {
					require.NoError(t, err, "seed %d (%v), crash in operation %d, survivors %d: %v", seed, policy, op, more, steps)
				}
			}
			if err := p.check(p.disk.Seen(), 1); err != nil {
				require.NoError(t, err, "seed %d (%v), process killed in operation %d: %v", seed, policy, op, steps)
			}
		}
	}
	t.Logf("checked %d histories, %d images", simtest.Rounds(*histories), total)
	assert.Greater(t, total, 100*simtest.Rounds(*histories))
}

// The recovery from a crash may crash, too.
func TestCrashesInRecovery(t *testing.T) {
	for seed := range uint64(simtest.Rounds(*histories)) * 4 {
		pick := vfs.Seeded(seed)
		steps := history(pick)
		p := &player{disk: vfs.NewSim(nil, vfs.Faults{Tears: vfs.AllTears}, pick), opt: small(1)}
		p.opt.Fsync = Policy(seed % 3)
		p.disk.Faults.PerMille[vfs.Crash] = 30
		err := p.play(steps)
		for range 20 {
			if err == nil {
				break
			}
			require.ErrorIs(t, err, vfs.ErrPowerOff, "seed %d: %v", seed, steps)
			if pick(3) == 0 {
				p.disk.Kill()
			} else {
				p.disk.PowerCut()
			}
			require.NoError(t, p.check(p.disk.Survivors(pick), 2), "seed %d: %v", seed, steps)
			var l *Log
			if l, _, err = Open(p.disk, p.opt); err == nil {
				err = l.Close("")
			}
		}
	}
}

func TestAnErrorOfTheDiskEndsTheLife(t *testing.T) { // raft:D8, raft:D9, raft:L11; seed:X13
	simtest.Slow(t)
	for _, kind := range []vfs.Kind{vfs.IOError, vfs.NoSpace} {
		steps := history(vfs.Seeded(3))
		whole := &player{disk: newSim(), opt: small(1)}
		require.NoError(t, whole.play(steps))
		for op := 1; op <= whole.disk.Ops(); op++ {
			for seed := range uint64(2) {
				p := &player{disk: vfs.NewSim(nil, vfs.Faults{Points: []vfs.Point{{Op: op, Kind: kind}}}, vfs.Seeded(seed)), opt: small(1)}
				err := p.play(steps)
				if err == nil {
					continue // the fault had no effect, or a deletion failed
				}
				require.True(t, errors.Is(err, vfs.ErrIO) || errors.Is(err, vfs.ErrNoSpace), "%v", err)
				p.disk.Kill()
				require.NoError(t, p.check(p.disk.Seen(), 1), "operation %d fails, seed %d: %v", op, seed, steps)
				p.disk.PowerCut()
				require.NoError(t, p.check(p.disk.Seen(), 2), "operation %d fails, then the power, seed %d: %v", op, seed, steps)
			}
		}
	}
}

// The disk reads or writes at a wrong place, or damages bytes while the node runs. The log must notice it, at the
// latest in its next life. The test closes the log, because damage in the last flush before a power cut cannot be
// noticed.
func TestMisdirectedAndDamagedBytesAreFound(t *testing.T) { // raft:D7
	found := 0
	for _, kind := range []vfs.Kind{vfs.Misdirect, vfs.Rot} {
		for seed := range uint64(simtest.Rounds(*histories) + 2) {
			steps := slices.DeleteFunc(history(vfs.Seeded(seed)), func(s step) bool { return s.what == "kill" || s.what == "close" })
			run := func(disk *vfs.Sim) (p *player, l *Log, reported bool) {
				p = &player{disk: disk, opt: small(1)}
				err := p.play(steps)
				if err == nil {
					err = p.log.Close("")
				}
				p.disk.Kill()
				l, rep, err2 := Open(p.disk, small(9))
				return p, l, err != nil || err2 != nil || len(rep.Damages) > 0
			}
			whole, _, reported := run(newSim())
			require.False(t, reported)
			for op := 1; op <= whole.disk.Ops(); op++ {
				p, l, reported := run(vfs.NewSim(nil, vfs.Faults{Points: []vfs.Point{{Op: op, Kind: kind}}}, vfs.Seeded(seed)))
				if reported {
					found++
					continue
				}
				got := states(l)
				for i := range got {
					if got[i].Doubt.Kind == Tail { // the superblock could not be read
						got[i].Doubt = Doubt{}
					}
				}
				require.Equal(t, p.after[p.log.Number()], got, "fault of kind %d in operation %d, seed %d: %v", kind, op, seed, steps)
				for _, s := range states(l) {
					entries, _, err := l.Load(s.Group, s.Floor.Index, 1<<20)
					require.NoError(t, err)
					require.Len(t, entries, int(s.Hard.Last-s.Floor.Index))
				}
			}
		}
	}
	assert.Greater(t, found, 5)
}
