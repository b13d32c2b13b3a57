package prefix

import (
	"cmp"
	"slices"
)

// A prefix is small if it takes a tenth of the memory at most, and a fifth together with all smaller ones. Beyond these
// parts it is ever less so. With a sharp limit, a prefix would grow while eviction spares it, and then lose most of its
// keys at once. The limits also allow for the error of the sample.
const (
	smallPart, largePart = 0.11, 0.16
	smallSum, largeSum   = 0.21, 0.28
)

// Smallness tells which keys belong to prefixes that take little memory. It never changes.
type Smallness struct {
	table   *Table
	degrees [MaxClasses]float32
}

// Of returns 1 for a key of a small prefix, 0 for one of a large prefix, or a degree in between.
func (s *Smallness) Of(key []byte) float32 { return s.degrees[s.table.Find(key)] }

// Smallness rates the prefixes by their evictable part of so much memory.
func (c *Census) Smallness(memory int64) *Smallness {
	s, order := &Smallness{table: c.table}, make([]int, len(c.classes))
	for i := range order {
		order[i] = i
	}
	part := func(class int) float64 { return c.classes[class].EvictableBytes / float64(max(1, memory)) }
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(part(a), part(b)) })
	sum := 0.0
	for _, class := range order {
		sum += part(class)
		alone, together := (largePart-part(class))/(largePart-smallPart), (largeSum-sum)/(largeSum-smallSum)
		s.degrees[class] = float32(max(0, min(1, alone, together)))
	}
	return s
}
