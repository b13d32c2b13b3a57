package nodetest

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

// copiesSettings returns node settings for a seed. Some nodes evict keys, others have a small table of tracked keys.
func copiesSettings(seed uint64) []string {
	s := Settings(seed)
	if seed%3 == 1 {
		s = append(s, "--maxmemory", "2mb", "--maxmemory-policy", []string{"allkeys-random", "allkeys-lru", "allkeys-lfu"}[seed/3%3])
	}
	if seed%4 == 2 {
		s = append(s, "--tracking-table-max-keys", "5")
	}
	return s
}

func TestSimulatedCopiesAreCorrectOrInvalidated(t *testing.T) {
	var right, invalidated atomic.Int64
	t.Cleanup(func() { // a single seed may have few of them, but not all together
		if right.Load() == 0 || invalidated.Load() == 0 {
			t.Errorf("%d correct and %d invalidated copies: the test is too weak", right.Load(), invalidated.Load())
		}
	})
	Run(t, Options{SettingsOf: copiesSettings}, func(t *testing.T, w *World) {
		s := NewCopies(w)
		s.Run(8, 130)
		right.Add(int64(s.Checked))
		invalidated.Add(int64(s.Invalidated))
		t.Logf("%d correct and %d invalidated copies, on %d connections", s.Checked, s.Invalidated, s.Connections)
	})
}

// The checks must notice a client that ignores invalidations or caches values without being registered for them.
func TestStaleCopiesAreNoticed(t *testing.T) {
	simtest.Slow(t)
	for name, spoil := range map[string]func(s *Copies){
		"a client loses one invalidation in ten": func(s *Copies) { s.loseOneIn = 10 },
		"a client caches unregistered values":    func(s *Copies) { s.keepUnregistered = true },
	} {
		t.Run(name, func(t *testing.T) {
			noticed := 0
			for seed := range uint64(8) {
				w := newWorld(seed+1, Options{})
				s := NewCopies(w)
				spoil(s)
				s.Run(10, 200)
				if w.Failed() {
					noticed++
				}
			}
			assert.Greater(t, noticed, 3, "of 8 seeds")
		})
	}
}
