package cache

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"duva/resp"
)

// BenchmarkSETAtTheLimit measures a SET of a new key that must first evict others. It includes the sampling, the
// deletions and, with mixed sizes, the moves of records.
func BenchmarkSETAtTheLimit(b *testing.B) {
	for _, bb := range []struct {
		name   string
		lo, hi float64
	}{{"values=500", 8.966, 8.966}, {"values=16-1024", 4, 10}} {
		b.Run(bb.name, func(b *testing.B) {
			p := newPair(b, Layout{Shards: 16, Owners: 1, Databases: 1})
			e := lru()
			e.Dense = true
			p.space.SetEviction(e)
			r := rand.New(rand.NewPCG(3, 4))
			const limit = 100 << 20
			value := make([]byte, 1024)
			var reply resp.Reply
			moved := uint64(0)
			for i, full := 0, false; i < b.N; i++ {
				if !full {
					i = 0
				}
				p.now++
				k := p.key(fmt.Sprintf("%016x", r.Uint64()))
				p.space.set(p.call(0), k, value[:int(math.Exp2(bb.lo+(bb.hi-bb.lo)*r.Float64()))], 0)
				for p.space.Used() > limit {
					if !full {
						full, moved = true, p.space.stores[0].slabs.Moved
						b.ResetTimer()
					}
					for _, v := range p.victims(r.Uint64(), 1) {
						c := &Call{Cmd: &Evict, Args: [][]byte{nil, nil, fmt.Append(nil, v.deadline)}, Keys: []Key{*p.key(v.key)}, Now: p.now, Reply: &reply}
						reply.Reset()
						p.space.Do(c)
					}
				}
			}
			b.ReportMetric(float64(p.space.stores[0].slabs.Moved-moved)/float64(b.N), "moves/op")
			b.ReportMetric(float64(p.space.stores[0].slabs.Used)/float64(p.space.stores[0].slabs.Allocated), "used/allocated")
		})
	}
}
