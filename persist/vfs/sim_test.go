package vfs

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheSimulatedDiskConforms(t *testing.T) {
	conform(t, func(*testing.T) Disk { return NewSim(nil, Faults{}, Mildest) })
}

// outcomes returns the contents of a file in all images that a power cut can leave. "-" stands for a missing file.
func outcomes(t *testing.T, s *Sim, name string) []string {
	t.Helper()
	var all []string
	seen := map[string]bool{}
	runs := Each(10_000, func(pick Pick) {
		content, ok := s.Survivors(pick).Bytes(name)
		text := string(content)
		if !ok {
			text = "-"
		}
		if !seen[text] {
			seen[text] = true
			all = append(all, text)
		}
	})
	require.Less(t, runs, 10_000)
	return all
}

func TestAPowerCutMayLoseUnsyncedChanges(t *testing.T) {
	s := NewSim(nil, Faults{}, Mildest)
	f := create(t, s, "a")
	assert.ElementsMatch(t, []string{"", "-"}, outcomes(t, s, "a"), "an empty file, or none")
	require.NoError(t, s.SyncDir("."))
	_, err := f.WriteAt([]byte("abc"), 0)
	require.NoError(t, err)
	assert.Equal(t, []string{"abc", "\x00\x00\x00", ""}, outcomes(t, s, "a"), "all survives; only the size survives; nothing survives")
	require.NoError(t, f.Sync())
	assert.Equal(t, []string{"abc"}, outcomes(t, s, "a"))
	_, err = f.WriteAt([]byte("X"), 0)
	require.NoError(t, err)
	_, err = f.WriteAt([]byte("YZ"), 1)
	require.NoError(t, err)
	assert.Equal(t, []string{"XYZ", "abc", "Xbc"}, outcomes(t, s, "a"), "the system may have written the page at any time")
	require.NoError(t, f.Truncate(1))
	assert.ElementsMatch(t, []string{"X", "a", "XYZ", "abc", "Xbc", "X\x00\x00"}, outcomes(t, s, "a"))
}

func TestPagesSurviveIndependently(t *testing.T) {
	s := NewSim(nil, Faults{}, Mildest)
	f := create(t, s, "a")
	require.NoError(t, f.Allocate(2*pageBytes))
	require.NoError(t, f.Sync())
	require.NoError(t, s.SyncDir("."))
	_, err := f.WriteAt([]byte("ab"), pageBytes-1)
	require.NoError(t, err)
	var got []string
	for _, content := range outcomes(t, s, "a") {
		got = append(got, content[pageBytes-1:pageBytes+1])
	}
	assert.Equal(t, []string{"ab", "a\x00", "\x00b", "\x00\x00"}, got)
}

// A device writes a sector as a whole, so a write can only tear between two sectors.
func TestAWriteTearsAtSectors(t *testing.T) { // raft:D1; seed:X16
	s := NewSim(nil, Faults{Tears: AllTears, Garbage: true}, Mildest)
	f := create(t, s, "a")
	require.NoError(t, f.Allocate(pageBytes))
	require.NoError(t, f.Sync())
	require.NoError(t, s.SyncDir("."))
	_, err := f.WriteAt([]byte(strings.Repeat("x", 3*sectorBytes)), sectorBytes)
	require.NoError(t, err)
	var got []string
	for _, content := range outcomes(t, s, "a") {
		row := ""
		for at := 0; at < len(content); at += sectorBytes {
			switch sector := content[at : at+sectorBytes]; sector {
			case strings.Repeat("x", sectorBytes):
				row += "x"
			case strings.Repeat("\x00", sectorBytes):
				row += "."
			default:
				row += "?"
			}
		}
		got = append(got, row)
	}
	assert.Equal(t, []string{".xxx....", "........", // all sectors survive, or none
		".x......", "..xx....", ".x?.....", // torn before the second sector: the rest is old, the front is old, or there is garbage
		".xx.....", "...x....", ".xx?....",
	}, got)
}

func TestNamesSurviveIndependently(t *testing.T) { // seed:D2
	s := NewSim(nil, Faults{}, Mildest)
	write(t, s, "old", "1")
	require.NoError(t, s.SyncDir("."))
	write(t, s, "new", "2")
	require.NoError(t, s.Rename("new", "old"))
	assert.Equal(t, []string{"2", "1"}, outcomes(t, s, "old"))
	assert.Equal(t, []string{"-", "2"}, outcomes(t, s, "new"))
	require.NoError(t, s.SyncDir("."))
	assert.Equal(t, []string{"2"}, outcomes(t, s, "old"))
	require.NoError(t, s.Remove("old"))
	assert.Equal(t, []string{"-", "2"}, outcomes(t, s, "old"), "a deleted file may return")
}

func TestARenameMaySurviveWithoutTheContent(t *testing.T) { // seed:D2
	s := NewSim(nil, Faults{}, Mildest)
	write(t, s, "a", "old")
	require.NoError(t, s.SyncDir("."))
	f := create(t, s, "b")
	_, err := f.WriteAt([]byte("new"), 0)
	require.NoError(t, err)
	require.NoError(t, s.Rename("b", "a"))
	require.NoError(t, s.SyncDir("."))
	assert.Contains(t, outcomes(t, s, "a"), "", "the directory was synced, but not the file")
}

func TestAPowerCutClosesHandlesAndReleasesLocks(t *testing.T) {
	for seed := range uint64(50) {
		s := NewSim(nil, Faults{Tears: AllTears}, Seeded(seed))
		f := create(t, s, "a")
		unlock, err := s.Lock("lock")
		require.NoError(t, err)
		_, err = f.WriteAt([]byte(strings.Repeat("x", 5000)), 0)
		require.NoError(t, err)
		s.PowerCut()
		_, err = f.Size()
		assert.ErrorIs(t, err, fs.ErrClosed)
		assert.True(t, s.Seen().Equal(s.Durable()), "the surviving content is durable")
		_, err = s.Lock("lock")
		assert.NoError(t, err)
		assert.NoError(t, unlock())
		_, err = s.Lock("lock")
		assert.ErrorIs(t, err, ErrLocked, "an unlock by the earlier process must not release the new lock")
	}
}

func TestTheWritesOfAKilledProcessStayVisible(t *testing.T) {
	s := NewSim(nil, Faults{}, func(n int) int { return n - 1 }) // the choices that do the most harm
	f := create(t, s, "a")
	_, err := f.WriteAt([]byte("abc"), 0)
	require.NoError(t, err)
	s.Kill()
	_, err = f.WriteAt([]byte("abc"), 0)
	assert.ErrorIs(t, err, fs.ErrClosed)
	assert.Equal(t, "abc", read(t, s, "a"))
	s.PowerCut()
	assert.Empty(t, s.Seen().Names(), "the writes were not durable")
}

// replace replaces a file as Replace does, but without its syncs in between.
func replace(d Disk, name, content string) error {
	f, err := d.Open("tmp", Create)
	if err != nil {
		return err
	}
	for at := 0; at < len(content) && err == nil; at += 1000 {
		_, err = f.WriteAt([]byte(content[at:min(at+1000, len(content))]), int64(at))
	}
	return errors.Join(err, f.Sync(), f.Close(), d.Rename("tmp", name), d.SyncDir("."))
}

// This is the loop of the package documentation: a run without faults counts the operations, and then each of them
// crashes.
func TestEachOperationOfARunCanCrash(t *testing.T) { // seed:D2
	old, fresh := strings.Repeat("o", 9000), strings.Repeat("n", 10_000)
	start := func(faults Faults, pick Pick) *Sim {
		image := &Image{}
		image.Put("a", []byte(old))
		return NewSim(image, faults, pick)
	}
	s := start(Faults{}, Mildest)
	require.NoError(t, replace(s, "a", fresh))
	seen := map[string]int{}
	for op := 1; op <= s.Ops(); op++ {
		for seed := range uint64(20) {
			s := start(Faults{Points: []Point{{op, Crash}}, Tears: AllTears, Garbage: true, Stale: true}, Seeded(seed))
			require.ErrorIs(t, replace(s, "a", fresh), ErrPowerOff)
			_, err := s.Open("a", Read)
			require.ErrorIs(t, err, ErrPowerOff)
			s.PowerCut()
			got := read(t, s, "a")
			require.True(t, got == old || got == fresh, "crash in operation %d, seed %d: %.20q", op, seed, got)
			seen[got[:1]]++
		}
	}
	assert.Len(t, seen, 2, "want the old and the new content, got %v", seen)
}

func TestNoLaterSyncWritesTheChangesOfAFailedOne(t *testing.T) {
	lost := 0
	for seed := range uint64(40) {
		s := NewSim(nil, Faults{}, Seeded(seed))
		f := create(t, s, "a")
		require.NoError(t, s.SyncDir("."))
		s.Faults.Points = []Point{{s.Ops() + 2, IOError}}
		_, err := f.WriteAt([]byte("abc"), 0)
		require.NoError(t, err)
		require.ErrorIs(t, f.Sync(), ErrIO)
		require.NoError(t, f.Sync(), "the second sync succeeds")
		assert.Equal(t, "abc", content(t, f), "reads still show the change")
		s.PowerCut()
		if read(t, s, "a") != "abc" {
			lost++
		}
	}
	assert.Greater(t, lost, 5)
	assert.Less(t, lost, 40)
}

// After a failed sync the durable content of a file may be shorter than the visible one. The next write must extend it
// again, or a later sync would have no place for the bytes.
func TestWritesAfterAFailedSyncAreDurable(t *testing.T) {
	s := NewSim(nil, Faults{}, func(n int) int { return n - 1 }) // all changes are lost
	f, err := s.Open("f", Create)
	require.NoError(t, err)
	require.NoError(t, s.SyncDir("."))
	_, err = f.WriteAt(bytes.Repeat([]byte("a"), 2*pageBytes), 0)
	require.NoError(t, err)
	s.Faults.Points = []Point{{Op: s.Ops() + 1, Kind: IOError}}
	require.Error(t, f.Sync())
	lost, _ := s.Durable().Bytes("f")
	require.Empty(t, lost)
	_, err = f.WriteAt(bytes.Repeat([]byte("b"), pageBytes), pageBytes)
	require.NoError(t, err)
	require.NoError(t, f.Sync())
	got, _ := s.Durable().Bytes("f")
	assert.Len(t, got, 2*pageBytes)
	assert.Equal(t, bytes.Repeat([]byte("b"), pageBytes), got[pageBytes:])
}

func TestNoLaterSyncWritesTheNamesOfAFailedOne(t *testing.T) {
	lost := 0
	for seed := range uint64(40) {
		s := NewSim(nil, Faults{Points: []Point{{2, IOError}}}, Seeded(seed))
		create(t, s, "a")
		require.ErrorIs(t, s.SyncDir("."), ErrIO)
		require.NoError(t, s.SyncDir("."))
		s.PowerCut()
		if _, err := s.Stat("a"); err != nil {
			lost++
		}
	}
	assert.Greater(t, lost, 5)
	assert.Less(t, lost, 40)
}

func TestAnErrorNamesOperationFileAndCause(t *testing.T) {
	for _, tt := range []struct {
		kind Kind
		op   int
		want string
	}{
		{IOError, 1, "create a: input/output error"}, {NoSpace, 1, "create a: no space left on device"},
		{IOError, 2, "write a: input/output error"}, {NoSpace, 2, "write a: no space left on device"},
		{IOError, 3, "read a: input/output error"}, {IOError, 4, "allocate a: input/output error"},
		{NoSpace, 4, "allocate a: no space left on device"}, {IOError, 5, "truncate a: input/output error"},
		{IOError, 6, "sync a: input/output error"}, {IOError, 7, "rename a: input/output error"},
		{IOError, 8, "remove b: input/output error"}, {IOError, 9, "mkdir d: input/output error"},
		{NoSpace, 9, "mkdir d: no space left on device"}, {IOError, 10, "syncdir d: input/output error"},
		{NoSpace, 3, ""}, {NoSpace, 6, ""}, {IOError, 11, ""},
	} {
		s := NewSim(nil, Faults{Points: []Point{{tt.op, tt.kind}}}, Seeded(1))
		err := allOperations(s)
		if tt.want == "" {
			assert.NoError(t, err, "%v", tt)
		} else {
			assert.EqualError(t, err, tt.want)
		}
	}
}

// allOperations runs each operation once, until one fails.
func allOperations(d Disk) error {
	var f File
	for _, step := range []func() error{
		func() (err error) { f, err = d.Open("a", Create); return err },
		func() error { _, err := f.WriteAt(make([]byte, 2000), 0); return err },
		func() error { _, err := f.ReadAt(make([]byte, 10), 0); return err },
		func() error { return f.Allocate(5000) },
		func() error { return f.Truncate(10) },
		func() error { return f.Sync() },
		func() error { return d.Rename("a", "b") },
		func() error { return d.Remove("b") },
		func() error { return d.MakeDir("d") },
		func() error { return d.SyncDir("d") },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

func TestAFailedWriteMayHappenInPart(t *testing.T) {
	parts := map[int]bool{}
	for seed := range uint64(40) {
		s := NewSim(nil, Faults{Points: []Point{{2, NoSpace}}}, Seeded(seed))
		f := create(t, s, "a")
		n, err := f.WriteAt([]byte(strings.Repeat("x", 1500)), 0)
		require.ErrorIs(t, err, ErrNoSpace)
		assert.Equal(t, strings.Repeat("x", n), content(t, f))
		parts[n] = true
	}
	assert.Equal(t, map[int]bool{0: true, 512: true, 1024: true}, parts)
}

func TestAWriteToAFullDiskHappensInPart(t *testing.T) {
	s := NewSim(nil, Faults{Capacity: 1000}, Mildest)
	write(t, s, "a", strings.Repeat("a", 600))
	f := create(t, s, "b")
	n, err := f.WriteAt(make([]byte, 500), 0)
	assert.Equal(t, 400, n)
	assert.ErrorIs(t, err, ErrNoSpace)
	assert.ErrorIs(t, f.Allocate(401), ErrNoSpace)
	_, err = f.WriteAt(make([]byte, 400), 0)
	assert.NoError(t, err, "the disk has room for 400 bytes")
	require.NoError(t, s.Remove("a"))
	require.NoError(t, f.Allocate(1000), "the deleted file has freed its space")
}

func TestADeletedFileTakesSpaceUntilItIsClosed(t *testing.T) {
	s := NewSim(nil, Faults{Capacity: 1000}, Mildest)
	f := create(t, s, "a")
	require.NoError(t, f.Allocate(600))
	again, err := s.Open("a", Read)
	require.NoError(t, err)
	assert.Equal(t, []string{"a", "a"}, s.Handles())
	assert.Equal(t, []string{"a"}, s.Leaks(), "the file is open twice")
	require.NoError(t, s.Remove("a"))
	assert.Equal(t, []string{"a (deleted)", "a (deleted)"}, s.Handles())
	assert.Equal(t, s.Handles(), s.Leaks())
	other := create(t, s, "b")
	assert.ErrorIs(t, other.Allocate(401), ErrNoSpace)
	require.NoError(t, f.Close())
	assert.ErrorIs(t, other.Allocate(401), ErrNoSpace, "one handle is still open")
	require.NoError(t, again.Close())
	require.NoError(t, other.Allocate(1000))
	require.NoError(t, s.Rename("b", "c"))
	assert.Equal(t, []string{"c"}, s.Handles())
	assert.Empty(t, s.Leaks())
	write(t, s, "d", "")
	require.NoError(t, s.Rename("d", "c"))
	assert.Equal(t, []string{"b (deleted)"}, s.Leaks(), "the file was replaced")
	assert.EqualValues(t, 1000, s.Used())
	s.Kill()
	assert.Empty(t, s.Handles(), "Kill closes all handles")
	assert.Zero(t, s.Used())
}

func TestAFlippedBitStaysFlipped(t *testing.T) {
	s := NewSim(nil, Faults{}, Seeded(3))
	write(t, s, "a", "aaaaaaaa")
	require.NoError(t, s.SyncDir("."))
	s.Faults.Points = []Point{{s.Ops() + 1, Rot}}
	rotten := read(t, s, "a")
	assert.NotEqual(t, "aaaaaaaa", rotten)
	assert.Equal(t, rotten, read(t, s, "a"))
	s.Flip("a", 0, 0xff)
	s.PowerCut()
	assert.NotEqual(t, rotten, read(t, s, "a"))
}

func TestAMisdirectedOperationReportsSuccess(t *testing.T) {
	s := NewSim(nil, Faults{Points: []Point{{3, Misdirect}}}, Seeded(3))
	f := create(t, s, "a")
	require.NoError(t, f.Allocate(4*sectorBytes))
	_, err := f.WriteAt([]byte("x"), 5)
	require.NoError(t, err)
	at := strings.Index(content(t, f), "x")
	assert.NotEqual(t, 5, at)
	assert.Equal(t, 5, at%sectorBytes)
	p := make([]byte, 1)
	_, err = f.ReadAt(p, int64(at))
	require.NoError(t, err)
	assert.Equal(t, "x", string(p))
	s.Faults.Points = []Point{{s.Ops() + 1, Misdirect}}
	_, err = f.ReadAt(p, int64(at))
	require.NoError(t, err)
	assert.Equal(t, "\x00", string(p))
}

func TestAddedBytesMayHaveOldContent(t *testing.T) {
	s := NewSim(nil, Faults{Stale: true}, Mildest)
	f := create(t, s, "a")
	require.NoError(t, s.SyncDir("."))
	require.NoError(t, f.Allocate(8))
	got := outcomes(t, s, "a")
	require.Len(t, got, 3)
	assert.Equal(t, []string{strings.Repeat("\x00", 8), ""}, []string{got[0], got[2]})
	require.NoError(t, f.Sync())
	assert.Len(t, outcomes(t, s, "a"), 1, "after the sync the added bytes are zeros")
}

func TestTheSeedDecidesRandomFaults(t *testing.T) {
	run := func(seed uint64) (story string) {
		faults := Faults{Tears: AllTears}
		for _, kind := range []Kind{Crash, IOError, NoSpace, Rot, Misdirect} {
			faults.PerMille[kind] = 100
		}
		s := NewSim(nil, faults, Seeded(seed))
		s.Watch = func(n int, op, name string) { story += fmt.Sprintln(n, op, name) }
		for i := range 30 {
			err := replace(s, "a", strings.Repeat("x", 100*i))
			story += fmt.Sprintln(err, s.Durable())
			if errors.Is(err, ErrPowerOff) {
				s.PowerCut()
			}
		}
		return story
	}
	a := run(1)
	assert.Equal(t, a, run(1))
	assert.NotEqual(t, a, run(2))
	for _, err := range []error{ErrPowerOff, ErrIO, ErrNoSpace} {
		assert.Contains(t, a, err.Error())
	}
}

func TestEachMakesEveryChoiceOnce(t *testing.T) {
	var got []string
	runs := Each(100, func(pick Pick) {
		word := ""
		for range pick(3) + 1 {
			word += string(rune('a' + pick(2)))
		}
		got = append(got, word)
	})
	assert.Equal(t, strings.Fields("a b aa ab ba bb aaa aab aba abb baa bab bba bbb"), got)
	assert.Equal(t, 14, runs)
	assert.Equal(t, 5, Each(5, func(pick Pick) { pick(100) }))
	assert.Equal(t, 1, Each(5, func(Pick) {}))
}

func TestCopiesOfAnImageAreIndependent(t *testing.T) {
	a := &Image{}
	a.Put("log/1", []byte("x"))
	b := a.Clone()
	assert.True(t, a.Equal(b))
	b.Flip("log/1", 0, 1)
	assert.False(t, a.Equal(b))
	assert.Equal(t, []string{"log/1"}, a.Names())
	assert.Equal(t, "log/1(1)", a.String())
	s := NewSim(b, Faults{}, Mildest)
	assert.Equal(t, "y", read(t, s, "log/1"))
	require.NoError(t, s.Remove("log/1"))
	content, _ := b.Bytes("log/1")
	assert.Equal(t, "y", string(content), "a disk must not change its initial image")
	b.Delete("log/1")
	assert.Empty(t, b.Names())
}

// After a write that was not synced, a power cut can leave three contents.
func ExampleSim() {
	s := NewSim(nil, Faults{}, Mildest)
	f, _ := s.Open("a", Create)
	s.SyncDir(".")
	io.WriteString(io.NewOffsetWriter(f, 0), "ab")
	Each(100, func(pick Pick) {
		content, _ := s.Survivors(pick).Bytes("a")
		fmt.Printf("%q\n", content)
	})
	// Output:
	// "ab"
	// "\x00\x00"
	// ""
}
