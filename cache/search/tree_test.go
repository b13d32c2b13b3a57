package search

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// checkNode checks the counts below a node, and returns its entries and its memory.
func checkNode(t *testing.T, n *treeNode) (entries []entry, bytes int) {
	entries, bytes = slices.Clone(n.entries), n.bytes()
	for i := range n.children {
		below, memory := checkNode(t, &n.children[i])
		entries, bytes = append(entries, below...), bytes+memory
	}
	require.Equal(t, len(entries), n.count)
	require.LessOrEqual(t, n.width(), fanOut)
	return entries, bytes
}

// The tree grows to three levels and shrinks to nothing, at random places and at its ends.
func TestTreeAgreesWithASortedList(t *testing.T) {
	const size = 20_000
	r := rand.New(rand.NewPCG(1, 2))
	nth := func(i int) entry { return entryOf(uint64(i/3)<<30, uint32(i%3)) }
	ascending := slices.Sorted(slices.Values(r.Perm(size)))
	for _, order := range [][2][]int{{r.Perm(size), r.Perm(size)}, {ascending, ascending}} {
		var tr tree
		has := make([]bool, size)
		for step, i := range slices.Concat(order[0], order[1]) {
			if has[i] = !has[i]; has[i] {
				tr.insert(nth(i))
			} else {
				tr.delete(nth(i))
			}
			if step%4999 != 0 {
				continue
			}
			var want []entry
			for i := range size {
				if i%97 == 0 {
					require.Equal(t, len(want), tr.between(entry{}, nth(i)))
					if some := min(len(want), 1+i%300); some > 0 {
						require.Equal(t, some, tr.between(want[len(want)-some], nth(i)))
					}
					if next := slices.Index(has[i:], true); next >= 0 {
						require.Equal(t, nth(i+next), tr.from(nth(i))[0])
					} else {
						require.Empty(t, tr.from(nth(i)))
					}
				}
				if has[i] {
					want = append(want, nth(i))
				}
			}
			got, bytes := checkNode(t, &tr.root)
			require.True(t, slices.Equal(want, got), "step %d", step)
			require.Equal(t, bytes, tr.bytes)
			require.Less(t, bytes, 32*len(want)+32<<10, "nodes are merged")
		}
		require.Zero(t, tr)
	}
}
