package types

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

const many = 1_000_000

// word returns a different string of n bytes for each i, at least 10, in no order.
func word(b []byte, i, n int) []byte {
	b = b[:0]
	for h := uint32(i) * 2654435761; len(b) < 8; h >>= 4 {
		b = append(b, 'a'+byte(h&15))
	}
	for len(b) < n {
		b = append(b, 'x')
	}
	return b
}

// TestNothingIsAllocated covers small and large containers.
func TestNothingIsAllocated(t *testing.T) { // types:T18
	for _, n := range []int{10, 10_000} {
		s, _ := newStore(0, 0)
		e := make([]byte, 0, 10)
		check := func(name string, add func(value, e []byte) []byte, work func(value []byte) []byte) {
			var value []byte
			for i := range n {
				value = add(value, word(e, i, 10))
			}
			value = append(make([]byte, 0, 1<<10), value...)
			run := func() {
				value = work(value)
				s.Free(2)
			}
			for range 500 {
				run()
			}
			require.Zero(t, testing.AllocsPerRun(500, run), "a %s of %d", name, n)
		}
		i, five := 0, []byte("5")
		check("list", func(value, e []byte) []byte {
			l := openList(s, value)
			l.Insert(l.Len(), e)
			return l.Value()
		}, func(value []byte) []byte {
			l := openList(s, value)
			l.Insert(0, e[:10])
			l.Insert(l.Len(), e[:9])
			l.Set(n/2, e[:8])
			l.Set(n/2, e[:10])
			l.Each(0, 5, false, func(e []byte) bool { return len(e) > 0 })
			l.Remove(l.Len()-1, 1)
			l.Remove(0, 1)
			return l.Value()
		})
		check("hash", func(value, e []byte) []byte {
			h := openHash(s, value)
			h.Set(e, e)
			return h.Value()
		}, func(value []byte) []byte {
			i = (i + 1) % 10
			h := openHash(s, value)
			field := word(e, i, 10)
			h.Get(field)
			h.Set(field, field[:9])
			h.Delete(field)
			h.Set(field, field)
			return h.Value()
		})
		check("set", func(value, e []byte) []byte {
			m := openSet(s, value)
			m.Add(e)
			return m.Value()
		}, func(value []byte) []byte {
			i = (i + 1) % 10
			m := openSet(s, value)
			member := word(e, i, 10)
			m.Has(member)
			m.Delete(member)
			m.Add(member)
			return m.Value()
		})
		check("set of integers", func(value, e []byte) []byte {
			m := openSet(s, value)
			m.Add(strconv.AppendInt(e[:0], int64(m.Len()), 10))
			return m.Value()
		}, func(value []byte) []byte {
			m := openSet(s, value)
			m.Has(five)
			m.Delete(five)
			m.Add(five)
			return m.Value()
		})
		check("sorted set", func(value, e []byte) []byte {
			z := openSortedSet(s, value)
			z.Set(e, 1)
			return z.Value()
		}, func(value []byte) []byte {
			i = (i + 1) % 10
			z := openSortedSet(s, value)
			member := word(e, i, 10)
			z.Rank(member)
			z.Set(member, 2)
			z.Delete(member)
			z.Set(member, 1)
			return z.Value()
		})
	}
}

func TestBytesCountsAllBlocks(t *testing.T) {
	s, memory := newStore(0, 0)
	z := openSortedSet(s, nil)
	for i := range 10_000 {
		z.Set(word(nil, i, 10), float64(i%100))
	}
	for s.Free(100) {
	}
	require.Equal(t, memory.bytes, z.Bytes())
}

// measure runs f as a benchmark and reports the CPU time of a call, and the memory for an element.
func measure(b *testing.B, name string, perElement float64, f func(i int)) {
	b.Run(name, func(b *testing.B) {
		b.ReportAllocs()
		start, n := cpu(), 0
		for ; b.Loop(); n++ {
			f(n)
		}
		b.ReportMetric((cpu()-start)/float64(n), "cpu-ns/op")
		b.ReportMetric(perElement, "B/element")
	})
}

func BenchmarkList(b *testing.B) {
	for _, size := range []int{10, 20} {
		s, memory := newStore(0, 0)
		l := openList(s, nil)
		e := word(nil, 1, size)
		for range many {
			l.Insert(l.Len(), e)
		}
		run := func(name string, f func(i int)) {
			measure(b, fmt.Sprintf("%s/%dB", name, size), float64(memory.bytes)/many, f)
		}
		run("push-pop", func(int) { l.Insert(0, e); l.Get(l.Len() - 1); l.Remove(l.Len()-1, 1) })
		run("index", func(int) { l.Get(rand.IntN(many)) })
		run("set", func(int) { l.Set(rand.IntN(many), e) })
		run("range100", func(int) {
			n := 0
			l.Each(rand.IntN(many-100), 100, false, func(e []byte) bool { n += len(e); return true })
		})
	}
}

func BenchmarkHash(b *testing.B) {
	for _, size := range []int{10, 20} {
		s, memory := newStore(0, 0)
		h := openHash(s, nil)
		var e []byte
		for i := range many {
			e = word(e, i, size)
			h.Set(e, e)
		}
		run := func(name string, f func(i int)) {
			measure(b, fmt.Sprintf("%s/%dB", name, size), float64(memory.bytes)/many, f)
		}
		run("get", func(int) { e = word(e, rand.IntN(many), size); h.Get(e) })
		run("set", func(int) { e = word(e, rand.IntN(many), size); h.Set(e, e) })
		run("delete-set", func(int) { e = word(e, rand.IntN(many), size); h.Delete(e); h.Set(e, e) })
		small := openHash(s, nil)
		for i := range 500 {
			small.Set(word(e, i, size), e)
		}
		run("get-of-500", func(int) { e = word(e, rand.IntN(500), size); small.Get(e) })
	}
}

func BenchmarkSet(b *testing.B) {
	for _, size := range []int{10, 20} {
		s, memory := newStore(0, 0)
		m := openSet(s, nil)
		var e []byte
		for i := range many {
			e = word(e, i, size)
			m.Add(e)
		}
		run := func(name string, f func(i int)) {
			measure(b, fmt.Sprintf("%s/%dB", name, size), float64(memory.bytes)/many, f)
		}
		run("has", func(int) { e = word(e, rand.IntN(many), size); m.Has(e) })
		run("delete-add", func(int) { e = word(e, rand.IntN(many), size); m.Delete(e); m.Add(e) })
	}
}

func BenchmarkSortedSet(b *testing.B) {
	for _, size := range []int{10, 20} {
		s, memory := newStore(0, 0)
		z := openSortedSet(s, nil)
		var e []byte
		for i := range many {
			e = word(e, i, size)
			z.Set(e, rand.Float64())
		}
		run := func(name string, f func(i int)) {
			measure(b, fmt.Sprintf("%s/%dB", name, size), float64(memory.bytes)/many, f)
		}
		run("score", func(int) { e = word(e, rand.IntN(many), size); z.Score(e) })
		run("rank", func(int) { e = word(e, rand.IntN(many), size); z.Rank(e) })
		run("set", func(int) { e = word(e, rand.IntN(many), size); z.Set(e, rand.Float64()) })
	}
	s, _ := newStore(0, 0)
	z := openSortedSet(s, nil)
	var e []byte
	for i := range many {
		e = word(e, i, 10)
		z.Set(e, 0)
	}
	measure(b, "equal-scores/delete-set", 0, func(int) { e = word(e, rand.IntN(many), 10); z.Delete(e); z.Set(e, 0) })
}
