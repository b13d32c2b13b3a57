package search

import (
	"math"
	"slices"
)

// This file computes the extra statistics that the BM25, TFIDF and TFIDF.DOCNORM scorers need. They are derived on
// demand from a document's words.

// topFrequency returns the weighted frequency of the document's most common word.
func (c *scoring) topFrequency() (top float64) {
	frequencies := map[uint64]float64{}
	for i, data := range c.q.def.texts(c.fields) {
		for word := range eachWord(data) {
			c.left -= visitWork
			if c.q.def.isCounted(word) {
				key := termKey(word)
				frequencies[key] += occurrenceWeight(c.q.def.fields[i].weight)
				top = max(top, frequencies[key])
			}
		}
	}
	return top
}

// spread measures how far apart the matching parts of the query are in the document. It is the Euclidean norm of the
// gaps between consecutive parts, rounded down. If all gaps are zero, it is the number of matching parts minus one. It
// is always at least 1.
func (c *scoring) spread() float64 {
	root := c.q.root
	for root.op == opWeight || root.op == opOptional {
		root = root.operands[0]
	}
	var parts, squares float64
	var before []int
	for _, part := range root.operands {
		if !c.matches(part, c.doc, c.fields) {
			continue
		}
		parts++
		positions := c.positions(part)
		if len(positions) > 0 {
			gap := float64(minGap(before, positions))
			squares, before = squares+gap*gap, positions
		}
	}
	if squares == 0 {
		return max(1, parts-1)
	}
	return math.Floor(math.Sqrt(squares))
}

// positions returns the positions of the words that match n, counting across all fields.
func (c *scoring) positions(n *node) (list []int) {
	position := 0
	for i, data := range c.q.def.texts(c.fields) {
		for len(data) > 1 && !c.exhausted() {
			word, rest := cutWord(data)
			if c.q.def.isCounted(word) {
				position++
				if c.matchesWord(n, &c.q.def.fields[i], data[:len(word)+2]) {
					list = append(list, position)
				}
			}
			data = rest
		}
	}
	return list
}

// matchesWord reports whether any non-negated part of n matches data, which holds a single word.
func (c *scoring) matchesWord(n *node, f *field, data []byte) bool {
	c.left -= 2 * termWork
	if n.isText() && n.op != opPhrase {
		return c.frequency(n, f, data) > 0
	}
	return n.op != opNot && slices.ContainsFunc(n.operands, func(part *node) bool {
		return c.matchesWord(part, f, data)
	})
}

// minGap returns the smallest difference between an element of a and an element of b, or 0 if a is empty. Both must be
// sorted.
func minGap(a, b []int) int {
	if len(a) == 0 {
		return 0
	}
	gap := math.MaxInt
	for ; len(a) > 0; a = a[1:] {
		if a[0] > b[0] {
			a, b = b, a
		}
		gap = min(gap, b[0]-a[0])
	}
	return gap
}
