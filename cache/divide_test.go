package cache

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func forked(shards, owners int) Layout {
	return *(&Layout{Shards: shards, Owners: owners, Databases: 3, HashKey: [2]uint64{5, 7}}).Fork()
}

// divideSome continues the walk in a random shard, and may split the shard if it is divided.
func divideSome(s *Space, r *rand.Rand, work int) {
	present := s.layout.Present()
	shard := present[r.IntN(len(present))]
	children := s.layout.Children(shard)
	if len(present) < 12 && children != nil && s.born(shard).divide(1+r.IntN(work)) && r.IntN(8) == 0 {
		s.Split(shard)
		for _, child := range children {
			s.SetLed(child, true)
		}
	}
}

// The key of each operation is computed before the split that may precede it.
func TestStorageAndCutsAgreeWithAModelWhileShardsSplit(t *testing.T) {
	for seed := range max(3, simtest.Rounds(*seeds)) {
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			r, shards := rand.New(rand.NewPCG(seed, 2)), 1+int(seed%3)
			p := newPair(t, forked(shards, 1+r.IntN(shards))).restless()
			cut := p.begin(AllShards)
			p.between = func() {
				if p.seed > 1200 && r.IntN(8) == 0 {
					divideSome(p.space, r, 8000)
				}
				if r.IntN(100) == 0 {
					cut.step(t, r.IntN(len(cut.parts)), false)
				}
				if r.IntN(400) == 0 {
					cut.finish(t)
					p.all()
					choices := append([]int{AllShards}, p.real.layout.Present()...)
					cut = p.begin(choices[r.IntN(len(choices))])
				}
			}
			p.run(r, 4000)
			require.Greater(t, len(p.real.layout.Present()), shards)
			p.space.Unsplit()
			require.Len(t, p.real.layout.Present(), shards)
			for shard := range shards {
				p.space.SetLed(shard, true)
			}
			p.run(r, 300)
			cut.finish(t)
		})
	}
}
