package search

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// node is a node in a query's syntax tree. Nodes are not shared between searches.
type node struct {
	op       operator
	operands []*node

	field       int       // opTags, opWithin, opRange, opMissing: index in the schema
	tags        [][]byte  // opTags: the sorted tags; opKeys: the sorted keys
	patterns    []pattern // opTags
	words       []byte    // opWords, opPhrase: the bytes to find in the output of appendWords
	first, last uint64    // opRange: inclusive bounds, from numberKey
	clause      int       // opNear: index in request.vectors
	circle      *circle   // opWithin
	weight      float64   // opWeight

	scope   bitset // text operators: the fields to search
	word    *word  // opWord
	pair    uint64 // opWord in a phrase: pairKey of the previous word and this one
	letters []rune // opFuzzy
	edits   int    // opFuzzy
	term    int    // opWord, opTags: index of the node's first term in request.scored

	stop bool // the node is treated as a stop word; see parser.combine
}

type operator uint8

const (
	opAll operator = iota
	opAnd
	opOr // matches nothing if it has no operands
	opNot
	opOptional
	opWeight
	opWord
	opWords  // a word with a wildcard
	opPhrase // node.words holds the first word, and node.operands holds all words
	opFuzzy
	opKeys
	opTags
	opWithin
	opRange
	opMissing
	opNear
)

func (n *node) isText() bool { return opWord <= n.op && n.op <= opFuzzy }

// pattern is a tag or word that may have a * wildcard at either end.
type pattern struct {
	text             []byte
	anyStart, anyEnd bool
}

func (p *pattern) matches(tag []byte) bool {
	switch {
	case !p.anyStart:
		return bytes.HasPrefix(tag, p.text)
	case !p.anyEnd:
		return bytes.HasSuffix(tag, p.text)
	}
	return bytes.Contains(tag, p.text)
}

// matches reports whether a successfully indexed document satisfies n. The fields argument comes from the document's
// record. Only the document's key, record and vectors are consulted, so the answer is exact no matter which candidates
// the trees supplied.
func (s *Search) matches(n *node, doc uint32, fields []byte) bool {
	s.left -= termWork
	switch n.op {
	case opAll, opOptional:
		return true
	case opWeight:
		return s.matches(n.operands[0], doc, fields)
	case opWord, opWords, opPhrase, opFuzzy:
		return s.hasText(n, fields)
	case opAnd, opOr:
		decisive := n.op == opOr
		for _, operand := range n.operands {
			if s.matches(operand, doc, fields) == decisive {
				return decisive
			}
		}
		return !decisive
	case opNot:
		return !s.matches(n.operands[0], doc, fields)
	case opKeys:
		return n.lists(s.scan.index.key(doc))
	case opNear:
		_, ok := s.distance(n.clause, doc)
		return ok
	}
	if s.q.def.fields[n.field].unindexed {
		return false
	}
	data, present := nthField(fields, n.field)
	s.left -= 2*n.field + len(data)/2*(1+len(n.patterns))
	if s.exhausted() {
		return false
	}
	switch n.op {
	case opMissing:
		return !present
	case opWithin:
		s.left -= termWork * len(data)
		return n.circle.has(data)
	case opRange:
		return n.hasNumber(data)
	}
	return n.hasTag(data)
}

// exhausted reports whether testing the current document has cost more than maxMatchWork. If so, it fails the search.
func (s *Search) exhausted() bool {
	if s.left >= s.scan.floor {
		return false
	}
	s.Fail(errTooCostly)
	return true
}

func (n *node) lists(text []byte) bool {
	if len(n.tags) == 1 {
		return bytes.Equal(n.tags[0], text)
	}
	_, found := slices.BinarySearchFunc(n.tags, text, bytes.Compare)
	return found
}

func (n *node) hasNumber(data []byte) bool {
	for ; len(data) > 0; data = data[8:] {
		if key := binary.LittleEndian.Uint64(data); n.first <= key && key <= n.last {
			return true
		}
	}
	return false
}

func (n *node) hasTag(data []byte) bool {
	for len(data) > 0 {
		var tag []byte
		if tag, data = cutBytes(data); n.lists(tag) {
			return true
		}
		for i := range n.patterns {
			if n.patterns[i].matches(tag) {
				return true
			}
		}
	}
	return false
}

// span is a range of entries in one field's tree.
type span struct {
	field int
	next  entry // the first entry not yet visited
	last  uint64
}

// plan is a set of spans that together contain an entry for every match of a query.
type plan struct {
	spans   []span
	entries int
}

// cover adds spans to p that contain every match of n. It returns false if it cannot do so while keeping the whole plan
// within limit entries, in which case p must be discarded.
func (x *Index) cover(p *plan, n *node, limit int) bool {
	switch n.op {
	case opAnd, opPhrase, opWeight:
		return x.coverRarest(p, len(n.operands), limit, func(p *plan, i, limit int) bool {
			return x.cover(p, n.operands[i], limit)
		})
	case opOr:
		return !slices.ContainsFunc(n.operands, func(operand *node) bool { return !x.cover(p, operand, limit) })
	case opRange:
		return n.first > n.last || x.add(p, n.field, n.first, n.last, limit)
	case opTags:
		return x.coverTags(p, n, limit)
	case opWord, opWords:
		return x.coverText(p, n, limit)
	case opWithin:
		return x.coverCircle(p, n, limit)
	}
	return false
}

// coverRarest tries n alternative ways to cover the same matches, and adds the one with the fewest entries to p.
func (x *Index) coverRarest(p *plan, n, limit int, cover func(p *plan, i, limit int) bool) (ok bool) {
	var rarest plan
	limit -= p.entries
	for i := 0; i < n && limit >= 0; i++ {
		var other plan
		if cover(&other, i, limit) {
			rarest, limit, ok = other, other.entries-1, true
		}
	}
	p.spans, p.entries = append(p.spans, rarest.spans...), p.entries+rarest.entries
	return ok
}

func (x *Index) coverTags(p *plan, n *node, limit int) bool {
	for _, tag := range n.tags {
		if key := termKey(tag); !x.add(p, n.field, key, key, limit) {
			return false
		}
	}
	for _, pattern := range n.patterns {
		if first, last := prefixKeys(pattern.text); pattern.anyStart || !x.add(p, n.field, first, last, limit) {
			return false
		}
	}
	return true
}

// coverWords covers n using the rarest of its words that has no leading wildcard.
func (x *Index) coverWords(p *plan, n *node, field, limit int) bool {
	parts := bytes.Split(n.words, []byte{wordEnd})[1:]
	return x.coverRarest(p, len(parts), limit, func(p *plan, i, limit int) bool {
		first, last := prefixKeys(parts[i])
		if i < len(parts)-1 {
			first = wordKey(parts[i])
			last = first | repeated
		}
		return len(parts[i]) > 0 && x.add(p, field, first, last, limit)
	})
}

func (x *Index) add(p *plan, field int, first, last uint64, limit int) bool {
	if n := x.postings[field].between(entryOf(first, 0), entryOf(last, noDoc)); n > 0 {
		p.spans, p.entries = append(p.spans, span{field, entryOf(first, 0), last}), p.entries+n
	}
	return p.entries <= limit
}
