package persist

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/vfs"
)

// assertLevel checks the level that a start finds after a power cut, even if one slot of the superblock is damaged.
func assertLevel(t *testing.T, want int, disk *vfs.Sim) {
	t.Helper()
	for slot := range 2 {
		p, _ := disk.Durable().Bytes(superName)
		p = slices.Clone(p)
		p[slot*blockBytes]++
		damaged := newSim()
		require.NoError(t, vfs.WriteFile(damaged, superName, p))
		got, err := Level(damaged)
		require.NoError(t, err)
		assert.Equal(t, want, got, "without slot %d", slot)
	}
}

func TestTheLevelIsDurableAndNeverFalls(t *testing.T) {
	disk, opt, level := newSim(), packing(), 7
	opt.Level = func() int { return level }
	l, _ := open(t, disk, opt)
	a := newToy(1)
	flush(t, l, a.create(9))
	assertLevel(t, level, disk)
	for _, step := range []func(){
		func() { flush(t, l, a.add("x")) },
		func() { require.NoError(t, l.Mark()) },
		func() { require.NoError(t, l.Close("the test goes on")) },
		func() { l, _ = open(t, disk, opt) },
	} {
		level++
		step()
		assertLevel(t, level, disk)
	}
	highest := level
	level = 7
	disk.Kill()
	open(t, disk, opt)
	assertLevel(t, highest, disk)
}
