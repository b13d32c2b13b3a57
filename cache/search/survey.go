package search

import "slices"

// Scores depend on the number of documents, their lengths, and how many of them contain each term. A survey is a round
// before the search that sums these statistics over all shards, so that scores do not depend on how keys are
// distributed.

// term is a word, stem or tag in a query that contributes to the score.
type term struct {
	field int // the tag's field, or none for all text fields
	key   uint64
}

// The positions in result.counts.
const (
	documentCount = iota
	lengthCount
	termCounts // start of the counts for the terms in request.scored
)

// collectTerms adds n's terms to q.scored. It reports whether the ranking of n's matches may depend on more than
// document length.
func (q *request) collectTerms(n *node) (varies bool) {
	n.term = len(q.scored)
	switch n.op {
	case opNot:
		return false
	case opWords, opFuzzy:
		return true
	case opWord:
		for _, text := range n.word.terms {
			if text != nil {
				q.scored = append(q.scored, term{none, wordKey(text)})
			}
		}
		return true
	case opTags:
		for _, tag := range n.tags {
			q.scored = append(q.scored, term{n.field, termKey(tag)})
		}
		return len(n.tags)+len(n.patterns) > 1
	}
	for _, operand := range n.operands {
		varies = q.collectTerms(operand) || varies
	}
	return varies || (n.op == opOr || n.op == opOptional) && n.hasScore()
}

// hasScore reports whether any part of n contributes to a BM25STD score.
func (n *node) hasScore() bool {
	return n.op == opAll || n.op == opTags || n.isText() ||
		n.op != opNot && slices.ContainsFunc(n.operands, (*node).hasScore)
}

// survey is the state of a survey in one index. Counts are not corrected if the index changes between time slices.
type survey struct {
	index  *Index
	counts []int  // like result.counts; the last count is incomplete while spans remain
	spans  []span // entries whose keys must still be checked against the user's permissions
}

// advanceSurvey does some work, and reports whether the survey of an index is complete.
func (s *Search) advanceSurvey(x *Index) (done bool) {
	v := s.survey
	switch {
	case v.index != x:
		*v = survey{index: x, counts: append(v.counts[:0], x.count-x.failed, x.length)}
	case len(v.spans) > 0:
		s.countReadable(&v.spans[0])
	case len(v.counts) < termCounts+len(s.q.scored):
		s.countTerm(s.q.scored[len(v.counts)-termCounts])
	default:
		s.add(&result{counts: v.counts})
		v.index = nil
		return true
	}
	return false
}

func (s *Search) countTerm(t term) {
	v := s.survey
	p := plan{spans: v.spans}
	for i := range s.q.def.fields {
		if i == t.field || t.field == none && s.q.def.fields[i].typ == textField {
			v.index.add(&p, i, t.key, t.key, 0)
			s.left -= 2 * lookupWork
		}
	}
	if s.readable == nil {
		v.counts, v.spans = append(v.counts, p.entries), p.spans[:0]
	} else {
		v.counts, v.spans = append(v.counts, 0), p.spans
	}
}

// countReadable counts the next entries in p whose keys the user may read. Counting the others would leak, through the
// scores, which words they contain.
func (s *Search) countReadable(p *span) {
	v := s.survey
	s.left -= lookupWork
	entries := v.index.postings[p.field].from(p.next)
	n := v.index.prefetch(entries, p.last)
	for _, e := range entries[:n] {
		p.next.doc = e.doc + 1
		if s.mayRead(v.index.key(e.doc)) {
			v.counts[len(v.counts)-1]++
		}
	}
	if n == 0 || n < len(entries) {
		v.spans = v.spans[1:]
	}
}
