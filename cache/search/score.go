package search

import (
	"bytes"
	"math"
	"slices"
)

// scorer selects a scoring formula. The formulas come from RediSearch, src/ext/default.c.
type scorer uint8

const (
	bm25      scorer = iota
	bm25Tanh         // mapped to a value below 1 with tanh
	bm25Norm         // divided by the best score
	oldBM25          // ignores the length of a document
	tfidf            // divided by the frequency of the most common word
	tfidfNorm        // divided by the document length
	disMax           // sums frequencies, but takes the maximum over a union
	docScore
	hamming // compares payloads, which no document has
)

var scorerNames = []string{
	"BM25STD", "BM25STD.TANH", "BM25STD.NORM", "BM25", "TFIDF", "TFIDF.DOCNORM", "DISMAX", "DOCSCORE", "HAMMING",
}

func (c scorer) standard() bool { return c <= bm25Norm }

// The constants of BM25, with the precision that they have in Redis.
const (
	saturation  = float64(float32(1.2)) // k1
	lengthShare = 0.75                  // b
)

// planScores decides whether the search computes scores, and whether they need a survey, which is a round that first
// collects statistics from all shards. Call it after all other parsing.
func (q *request) planScores(a *arguments) {
	orders := q.knn == none && q.sortField == none && q.sortDistance == none && !q.unranked
	if a.err != nil || !q.withScores && !orders || q.keep() == 0 && !q.streams {
		return
	}
	i := slices.Index(scorerNames, q.scorerName)
	q.scorer = scorer(max(i, 0))
	switch {
	case i < 0:
		a.unsupported("SCORER "+quoted(q.scorerName), "use BM25STD")
	case q.scorer == bm25Norm && !orders && q.knn == none:
		a.unsupported("SCORER BM25STD.NORM for matches that are not ordered by score or KNN", "use BM25STD.TANH")
	}
	q.surveyed = q.collectTerms(q.root) || q.withScores || q.scorer != bm25
	q.ranked = orders && (q.surveyed || q.def.textsEnd > 0 && q.root.hasScore())
}

// statistics holds the values derived from a survey. A single node computes them, because logarithms can differ between
// architectures.
type statistics struct {
	meanLength float64
	idf        []float64 // inverse document frequency of each term in request.scored
}

// statistics derives the statistics from a survey's counts. If counts is nil because no survey was needed, it returns
// placeholder values that produce the same order.
func (q *request) statistics(counts []int) statistics {
	st := statistics{1, slices.Repeat([]float64{1}, len(q.scored))}
	if counts == nil {
		return st
	}
	all := float64(max(counts[documentCount], 1))
	st.meanLength = float64(counts[lengthCount]) / all
	for i, count := range counts[termCounts:] {
		having := min(float64(count), all)
		if q.scorer.standard() {
			st.idf[i] = math.Log(1 + (all-having+0.5)/(having+0.5))
		} else {
			st.idf[i] = math.Logb(1 + (all+1)/max(having, 1))
		}
	}
	return st
}

// scoring computes one document's score. The float64 conversions around products prevent fused multiply-add, so that
// all architectures agree.
type scoring struct {
	*Search
	doc     uint32
	fields  []byte
	damping float64 // the BM25 denominator, minus the term frequency
}

// score returns the score of a successfully indexed document, and reports whether it matches the query.
func (s *Search) score(doc uint32, fields []byte) (score float64, ok bool) {
	c, length := scoring{s, doc, fields, saturation}, float64(s.q.def.length(fields))
	switch mean := s.statistics.meanLength; {
	case s.q.scorer == oldBM25:
		c.damping = float64(saturation * (1 + mean) / 2)
	case mean > 0:
		c.damping = float64(saturation * (1 - lengthShare + lengthShare*length/mean))
	}
	sum, ok := c.scoreNode(s.q.root)
	if !ok {
		return 0, false
	}
	score = sum * s.q.def.score
	switch s.q.scorer {
	case bm25Tanh:
		score = math.Tanh(score / 4)
	case oldBM25:
		score /= c.spread()
	case tfidf:
		score /= max(c.topFrequency(), 1) * c.spread()
	case tfidfNorm:
		score /= max(length, 1) * c.spread()
	case disMax:
		score = sum
	case docScore:
		score = s.q.def.score
	case hamming:
		score = 0
	}
	return score, true
}

// term returns the score of a term.
func (c *scoring) term(idf, frequency float64) float64 {
	if c.q.def.noFrequencies {
		frequency = min(frequency, 1)
	}
	switch c.q.scorer {
	case disMax:
		return frequency
	case tfidf, tfidfNorm:
		return float64(idf * frequency)
	case oldBM25:
		return idf * frequency / (frequency + c.damping)
	}
	return idf * frequency * (saturation + 1) / (frequency + c.damping)
}

// either combines the scores of two operands of a union.
func (c *scoring) either(a, b float64) float64 {
	if c.q.scorer == disMax {
		return max(a, b)
	}
	return a + b
}

// scoreNode returns the document's score for n, and reports whether it matches n. The score is 0 if it does not.
func (c *scoring) scoreNode(n *node) (score float64, ok bool) {
	c.left -= termWork
	switch n.op {
	case opAll:
		return c.term(1, 1), true
	case opAnd, opPhrase:
		return c.scoreAll(n)
	case opOr:
		for _, operand := range n.operands {
			part, matches := c.scoreNode(operand)
			score, ok = c.either(score, part), ok || matches
		}
		return score, ok
	case opOptional:
		score, _ = c.scoreNode(n.operands[0])
		return score, true
	case opWeight:
		score, ok = c.scoreNode(n.operands[0])
		return min(score*n.weight, math.MaxFloat32), ok
	case opWord:
		return c.scoreWord(n)
	case opWords, opFuzzy:
		return c.scorePattern(n)
	}
	switch {
	case !c.matches(n, c.doc, c.fields):
		return 0, false
	case n.op == opTags && !c.q.unscoredTags:
		return c.scoreTags(n), true
	case (n.op == opRange || n.op == opWithin) && !c.q.scorer.standard():
		return c.term(1, 1), true
	}
	return 0, true
}

func (c *scoring) scoreAll(n *node) (score float64, ok bool) {
	if n.op == opPhrase && !c.hasText(n, c.fields) {
		return 0, false
	}
	for _, operand := range n.operands {
		if n.op == opPhrase && c.q.def.isStopWord(operand.word.terms[written]) {
			continue
		}
		part, ok := c.scoreNode(operand)
		if !ok {
			return 0, false
		}
		score += part
	}
	return score, true
}

// scoreWord scores the forms of a word (see word.go) that occur in n's fields. As in Redis, their frequencies are
// counted across all text fields, not just n's.
func (c *scoring) scoreWord(n *node) (score float64, ok bool) {
	if c.exhausted() {
		return 0, false
	}
	var frequencies [forms]float64
	var found [forms]bool
	c.left -= termWork * c.q.def.textsEnd
	for i, data := range c.q.def.texts(c.fields) {
		f := &c.q.def.fields[i]
		for form, count := range c.occurrences(n.word, f, data) {
			if count == 0 {
				continue
			}
			weight := f.weight
			if form == inflected {
				weight /= 5
			}
			frequencies[form] += float64(count) * occurrenceWeight(weight)
			found[form] = found[form] || n.scope.has(uint32(i))
		}
	}
	for form := range forms {
		if found[form] {
			score, ok = c.either(score, c.term(c.statistics.idf[n.term+form], frequencies[form])), true
		}
	}
	return score, ok
}

// scorePattern treats all words that match a wildcard or fuzzy node as one term. The term's IDF is 1, because the trees
// cannot tell how many documents contain such a word.
func (c *scoring) scorePattern(n *node) (score float64, ok bool) {
	frequency := 0.0
	c.left -= termWork * c.q.def.textsEnd
	for i, data := range c.q.def.texts(c.fields) {
		if n.scope.has(uint32(i)) {
			f := &c.q.def.fields[i]
			frequency += float64(c.frequency(n, f, data)) * occurrenceWeight(f.weight)
		}
	}
	return c.term(1, frequency), frequency > 0
}

// scoreTags scores a document that matches a tag node. If it matches only through a wildcard, it is scored as one term
// with an IDF of 1.
func (c *scoring) scoreTags(n *node) (score float64) {
	found := make([]uint64, 0, 16)
	for data, _ := nthField(c.fields, n.field); len(data) > 0; {
		var tag []byte
		tag, data = cutBytes(data)
		c.left -= termWork
		i, listed := slices.BinarySearchFunc(n.tags, tag, bytes.Compare)
		if listed {
			found = append(found, uint64(n.term+i))
		}
	}
	if len(found) == 0 {
		return c.term(1, 1)
	}
	for _, i := range distinct(found) {
		score = c.either(score, c.term(c.statistics.idf[i], 1))
	}
	return score
}
