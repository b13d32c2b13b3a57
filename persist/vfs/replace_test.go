package vfs_test

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/persist/vfs"
)

var (
	crashes = flag.Int("vfs.crashes", 1000, "number of crashes during a replacement to try")
	first   = flag.Uint64("vfs.from", 0, "seed of the first crash")
)

// contentOf returns bytes that differ from each of their own parts, so that a test notices an incomplete file.
func contentOf(name string, size int) []byte {
	b := bytes.Repeat([]byte(name), size/len(name)+1)[:size]
	return append(b, "end of "+name...)
}

// replaceDump replaces dump.rdb in several writes, as the server does when it saves.
func replaceDump(disk vfs.Disk, b []byte) error {
	r, err := vfs.Replace(disk, "dump.rdb")
	if err != nil {
		return err
	}
	for len(b) > 0 && err == nil {
		n := min(len(b), 64<<10)
		_, err = r.Write(b[:n])
		b = b[n:]
	}
	if err == nil {
		err = r.Commit()
	}
	if err != nil {
		return errors.Join(err, r.Abort())
	}
	return nil
}

// oldDisk returns a disk with an old dump and the temporary file of a writer that crashed.
func oldDisk(old []byte, faults vfs.Faults, seed uint64) *vfs.Sim {
	image := new(vfs.Image)
	image.Put("dump.rdb", old)
	image.Put("dump.rdb.1.tmp", []byte("half of another"))
	return vfs.NewSim(image, faults, vfs.Seeded(seed))
}

func TestACrashLeavesTheOldOrTheNewFile(t *testing.T) { // seed:D2, seed:X18
	const rare = 20 // one replacement in 20 is so long that Write syncs
	old, short, long := contentOf("old", 100_000), contentOf("short", 200_000), contentOf("long", 5<<20)
	countOps := func(fresh []byte) int {
		disk := oldDisk(old, vfs.Faults{}, 1)
		require.NoError(t, replaceDump(disk, fresh))
		return disk.Ops()
	}
	shortOps, longOps := countOps(short), countOps(long)
	found := map[string]int{}
	for i := range simtest.Rounds(*crashes) {
		seed, fresh, op := *first+uint64(i), short, 1+i%shortOps
		if i%rare == 0 {
			fresh, op = long, 1+i/rare%longOps
		}
		faults := vfs.Faults{Points: []vfs.Point{{Op: op, Kind: vfs.Crash}}, Tears: vfs.AllTears, Garbage: seed%2 == 0, Stale: seed%3 == 0}
		disk := oldDisk(old, faults, seed)
		require.Error(t, replaceDump(disk, fresh))
		disk.PowerCut()
		got, exists := disk.Durable().Bytes("dump.rdb")
		switch {
		case bytes.Equal(got, old):
			found["old"]++
		case bytes.Equal(got, fresh):
			found["new"]++
		default:
			t.Fatalf("crash in operation %d, seed %d, new file of %d bytes: found %d bytes (exists: %v), neither the old nor the new content",
				op, seed, len(fresh), len(got), exists)
		}
		require.NoError(t, replaceDump(vfs.NewSim(disk.Durable(), vfs.Faults{}, vfs.Mildest), old), "the next replacement")
	}
	t.Log(found)
	if simtest.Rounds(*crashes) >= 1000 {
		assert.NotZero(t, found["new"], "no crash came after the rename")
	}
}

func TestAFailureKeepsTheOldFileAndSaysWhy(t *testing.T) { // seed:C5
	simtest.Slow(t)
	old, fresh := contentOf("old", 1000), contentOf("fresh", 5<<20)
	sound := oldDisk(old, vfs.Faults{}, 1)
	var steps []string
	sound.Watch = func(_ int, op, _ string) { steps = append(steps, op) }
	require.NoError(t, replaceDump(sound, fresh))
	for i, step := range steps {
		for _, kind := range []vfs.Kind{vfs.IOError, vfs.NoSpace} {
			disk := oldDisk(old, vfs.Faults{Points: []vfs.Point{{Op: i + 1, Kind: kind}}}, uint64(i))
			err := replaceDump(disk, fresh)
			if err == nil {
				continue // this fault does not affect this operation
			}
			where := fmt.Sprintf("operation %d, %s: %v", i+1, step, err)
			assert.Regexp(t, `^(open|create|write|sync|rename|syncdir) (dump|\.)`, err.Error(), where)
			assert.True(t, errors.Is(err, vfs.ErrIO) || errors.Is(err, vfs.ErrNoSpace), where)
			got, _ := disk.Seen().Bytes("dump.rdb")
			want := old
			if step == "syncdir" {
				want = fresh // the file was renamed, but a crash could still undo it
			}
			assert.True(t, bytes.Equal(want, got), where)
			if step != "create" {
				assert.NotContains(t, disk.Seen().Names(), "dump.rdb.1.tmp", where)
			}
		}
	}
	assert.Contains(t, steps, "syncdir")
}

func TestACommittedFileSurvivesAPowerCut(t *testing.T) { // seed:D1
	old, fresh := contentOf("old", 1000), contentOf("fresh", 200_000)
	for seed := range uint64(100) {
		disk := oldDisk(old, vfs.Faults{Tears: vfs.AllTears}, seed)
		require.NoError(t, replaceDump(disk, fresh))
		disk.PowerCut()
		got, _ := disk.Durable().Bytes("dump.rdb")
		require.True(t, bytes.Equal(fresh, got), "seed %d", seed)
	}
}

// Two servers that were started in one directory save at the same time.
func TestWritersOfOneFileDoNotDisturbEachOther(t *testing.T) {
	disk := vfs.NewSim(nil, vfs.Faults{}, vfs.Mildest)
	a, b := contentOf("a", 100_000), contentOf("b", 50_000)
	first, err := vfs.Replace(disk, "dump.rdb")
	require.NoError(t, err)
	_, err = first.Write(a[:60_000])
	require.NoError(t, err)
	second, err := vfs.Replace(disk, "dump.rdb")
	require.NoError(t, err)
	_, err = second.Write(b)
	require.NoError(t, err)
	_, err = first.Write(a[60_000:])
	require.NoError(t, err)
	require.NoError(t, second.Commit())
	got, _ := disk.Durable().Bytes("dump.rdb")
	assert.True(t, bytes.Equal(b, got))
	require.NoError(t, first.Commit())
	got, _ = disk.Durable().Bytes("dump.rdb")
	assert.True(t, bytes.Equal(a, got), "the last commit wins")
	assert.Equal(t, []string{"dump.rdb"}, disk.Durable().Names())
	assert.Empty(t, disk.Handles())
}

// One sync of a long file at its end would block all other users of the disk.
func TestALongFileIsSyncedInParts(t *testing.T) {
	disk := vfs.NewSim(nil, vfs.Faults{}, vfs.Mildest)
	writes, most := 0, 0
	disk.Watch = func(_ int, op, _ string) {
		switch op {
		case "write":
			writes++
		case "sync":
			writes = 0
		}
		most = max(most, writes)
	}
	require.NoError(t, replaceDump(disk, make([]byte, 10<<20)))
	assert.LessOrEqual(t, most, 64, "writes of 64 KiB between two syncs")
}

// closing is a disk that calls a function after it has closed a new file.
type closing struct {
	vfs.Disk
	after func()
}

func (d closing) OpenNew(name, model string) (vfs.File, error) {
	file, err := d.Disk.OpenNew(name, model)
	return closingFile{file, d.after}, err
}

type closingFile struct {
	vfs.File
	after func()
}

func (f closingFile) Close() error {
	defer f.after()
	return f.File.Close()
}

// The name of a temporary file is free for other writers as soon as the file is closed.
func TestAbortLeavesTheFileOfTheNextWriter(t *testing.T) {
	disk := vfs.NewSim(nil, vfs.Faults{}, vfs.Mildest)
	var next *vfs.Replacement
	first, err := vfs.Replace(closing{disk, func() { next, _ = vfs.Replace(disk, "dump.rdb") }}, "dump.rdb")
	require.NoError(t, err)
	require.NoError(t, first.Abort())
	require.NoError(t, next.Commit())
}
