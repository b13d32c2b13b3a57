package prefix

import (
	"cmp"
	"slices"
)

// A prefix is small if it uses at most a tenth of the memory, and at most a fifth together with all smaller prefixes.
// Beyond those fractions, its smallness fades gradually. With a sharp cutoff, a prefix would grow while eviction
// protects it, and then lose most of its keys at once. The limits also allow for sampling error.
const (
	smallPart, largePart = 0.11, 0.16
	smallSum, largeSum   = 0.21, 0.28
)

// Smallness says which keys belong to prefixes or patterns that use little memory. It is immutable.
type Smallness struct {
	table    *Table
	degrees  [MaxClasses]float32
	groups   [MaxClasses]uint8
	patterns map[pattern]float32
}

// Of returns 1 for a key with a small prefix or pattern, 0 if both are large, or a value in between.
func (s *Smallness) Of(key []byte) float32 {
	class := s.table.Find(key)
	if s.degrees[class] == 1 {
		return 1
	}
	degree, frequent := s.patterns[s.table.pattern(class, key)]
	if !frequent {
		degree = s.patterns[pattern{uint32(class), rareWords}]
	}
	return max(degree, s.degrees[class])
}

// Smallness rates the prefixes by their evictable bytes as a fraction of memory.
func (c *Census) Smallness(memory int64) *Smallness {
	s, order := &Smallness{table: c.table}, make([]int, len(c.classes))
	for i := range order {
		order[i], s.groups[i] = i, uint8(c.classes[i].group)
	}
	part := func(class int) float64 { return c.classes[class].EvictableBytes / float64(max(1, memory)) }
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(part(a), part(b)) })
	sum := 0.0
	for _, class := range order {
		sum += part(class)
		alone, together := (largePart-part(class))/(largePart-smallPart), (largeSum-sum)/(largeSum-smallSum)
		s.degrees[class] = float32(max(0, min(1, alone, together)))
	}
	s.ratePatterns(c, memory)
	return s
}

// ratePatterns rates the patterns within prefixes that are not small, smallest first. Together they may use as much
// memory as one small prefix. They have a separate limit so that they never displace a small prefix.
func (s *Smallness) ratePatterns(c *Census, memory int64) {
	s.patterns = make(map[pattern]float32, len(c.patterns))
	var order []pattern
	for _, p := range c.patterns.sorted() {
		s.patterns[p] = 0
		// Skip a pattern that has at least half of its prefix's bytes, because the prefix's own rating covers it.
		if s.degrees[p.class] < 1 && 2*c.patterns[p].bytes < c.classes[p.class].EvictableBytes {
			order = append(order, p)
		}
	}
	slices.SortStableFunc(order, func(a, b pattern) int {
		return cmp.Compare(c.patterns[a].bytes, c.patterns[b].bytes)
	})
	sum := 0.0
	for _, p := range order {
		sum += c.patterns[p].bytes / float64(max(1, memory))
		s.patterns[p] = float32(max(0, min(1, (largePart-sum)/(largePart-smallPart))))
	}
}
