package cache

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestChildrenDivideTheSlotsOfTheirParent(t *testing.T) {
	for _, first := range []int{1, 2, 3, 7, 12, 256} {
		l, created := &Layout{Shards: first, Owners: min(first, 4)}, first
		for shard := 0; l.Children(shard) != nil; shard++ {
			slot := l.FirstSlot(shard)
			for _, child := range l.Children(shard) {
				parent, _ := l.Parent(child)
				require.Equal(t, []int{created, shard, slot, l.Owner(shard)},
					[]int{child, parent, l.FirstSlot(child), l.Owner(child)})
				created, slot = created+1, l.EndSlot(child)
			}
			require.Equal(t, l.EndSlot(shard), slot)
		}
		require.True(t, l.Names(created-1))
		require.False(t, l.Names(created))
	}
}

func TestASplitChangesCopiesButNoForks(t *testing.T) {
	l := (&Layout{Shards: 3}).Fork()
	l.Split(1)
	copied, fork := *l, l.Fork()
	l.Split(5)
	require.Equal(t, []int{0, 13, 14, 6, 2}, copied.Present())
	require.Equal(t, []int{0, 5, 6, 2}, fork.Present())
	require.Equal(t, []int{14, 6, 15}, []int{l.Shard(8191), l.Shard(8192), l.Numbers()})
	require.Equal(t, []bool{false, false, true}, []bool{l.Has(5), l.Has(3), l.Has(13)})
}
