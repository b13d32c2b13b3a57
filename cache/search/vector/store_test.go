package vector

import (
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestBytesFollowTheHeap(t *testing.T) {
	heap := func() float64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.GC() // pools keep their values for two collections
		runtime.ReadMemStats(&stats)
		return float64(stats.HeapAlloc)
	}
	for _, spec := range []Spec{{Dim: 100}, {Dim: 384, Approximate: true}} {
		const count = 64 * pageDocs
		s, v := New(spec), make([]float32, spec.Dim)
		before := heap()
		for doc := range uint32(count + 100) {
			s.Set(doc%count, v)
		}
		assert.InEpsilon(t, heap()-before, s.Bytes(), 0.15)
		for doc := range uint32(count) {
			held := s.Bytes()
			s.Delete(doc)
			s.Delete(doc)
			if s.Bytes() > held-int64(4*spec.Dim) {
				t.Fatalf("deleting vector %d has freed %d bytes", doc, held-s.Bytes())
			}
		}
		assert.Zero(t, s.Bytes())
	}
}

func BenchmarkSet(b *testing.B) {
	s, v := New(Spec{Dim: 384, Approximate: true}), gaussian(rand.New(rand.NewPCG(1, 1)), 384)
	for doc := uint32(0); b.Loop(); doc++ {
		s.Set(doc%100_000, v)
	}
}
