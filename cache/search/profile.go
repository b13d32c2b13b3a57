package search

import (
	"time"

	"duva/resp"
)

// FT.PROFILE replies in the shape of Redis 8, with all shards combined into one entry. A search tests the whole query
// on each candidate, so only the root of the syntax tree has a time and a count.

// parseProfile parses FT.PROFILE. It ignores LIMITED, which makes Redis omit the expansions of a wildcard.
func (c *command) parseProfile(a *arguments, q *request) {
	q.profiled = true
	kind := a.keyword("FT.PROFILE")
	a.take("LIMITED")
	switch {
	case kind != "SEARCH" && kind != "AGGREGATE" && kind != "HYBRID":
		a.fail("FT.PROFILE needs SEARCH, AGGREGATE or HYBRID after the name of the index")
	case !a.take("QUERY"):
		a.fail("FT.PROFILE needs QUERY before the query")
	case kind == "SEARCH":
		q.parseSearch(a)
	case kind == "HYBRID":
		c.parseHybrid(a, q)
	default:
		c.parseAggregate(a, q)
	}
	if c.cursor != nil {
		a.unsupported("WITHCURSOR in FT.PROFILE", "use LIMIT")
	}
}

func (q *Query) replyProfile(r *resp.Reply, took time.Duration) {
	if q.command.fusion != nil {
		q.replyHybridProfile(r, took)
		return
	}
	results := pair{"Results", func(r *resp.Reply) { q.replyResults(r, took) }}
	profile := mapPair("Profile", mapsPair("Shards", q.profile(took)), mapPair("Coordinator"))
	if r.Proto == 3 {
		replyPairs(r, []pair{results, profile})
		return
	}
	r.Array(2)
	results.value(r)
	profile.value(r)
}

// replyHybridProfile appends the reply of FT.HYBRID with the profile as its last element, which has no name in RESP2.
// The two searches are not timed separately.
func (q *Query) replyHybridProfile(r *resp.Reply, took time.Duration) {
	shard := []pair{
		mapPair("SEARCH", mapPair("Iterators profile", q.searches[byText].rootIterator()...)),
		mapPair("VSIM", mapPair("Iterators profile", q.searches[byVector].rootIterator()...)),
	}
	found := q.searches[byText].result.total + q.searches[byVector].result.total
	coordinator := append(q.profileHead(took), q.stages(took, found))
	results := q.rows.hybridPairs(took)
	profile := mapPair("Profile", mapsPair("Shards", shard), mapPair("Coordinator", coordinator...))
	if r.Proto == 3 {
		replyPairs(r, append(results, profile))
		return
	}
	r.Array(2*len(results) + 1)
	for _, p := range results {
		r.Simple(p.name)
		p.value(r)
	}
	profile.value(r)
}

func (q *Query) profile(took time.Duration) []pair {
	s := q.current()
	root := s.rootIterator(millisPair("Time", q.Searched-q.Parsed))
	return append(q.profileHead(took), mapPair("Iterators profile", root...), q.stages(took, s.result.total))
}

func (q *Query) profileHead(took time.Duration) []pair {
	return []pair{
		millisPair("Total profile time", took),
		millisPair("Parsing time", q.Parsed),
		millisPair("Pipeline creation time", 0), // part of parsing
		listPair("Warning", []string{"None"}),
	}
}

// stages describes the search, which has found some documents, and the steps that follow it.
func (q *Query) stages(took time.Duration, found int) pair {
	stage := func(name string, took time.Duration, results int) []pair {
		return []pair{textPair("Type", name), millisPair("Time", took), integerPair("Results processed", results)}
	}
	stages := [][]pair{stage("Index", q.Searched-q.Parsed, found)}
	if q.rows != nil {
		stages = append(stages, stage("Pipeline", took-q.Searched, len(q.rows.rows)))
	}
	return mapsPair("Result processors profile", stages...)
}

// rootIterator describes the whole query. The figures come before the number of documents that it has tested.
func (s *Search) rootIterator(figures ...pair) []pair {
	root := iterator(s.q.root)
	if s.q.knn != none {
		root = []pair{textPair("Type", "VECTOR"), mapPair("Child iterator", root...)}
	}
	return append(append(root, figures...), integerPair("Number of reading operations", s.result.tested))
}

// iteratorTypes holds Redis's name for each operator.
var iteratorTypes = [...]string{
	opAll: "WILDCARD", opAnd: "INTERSECT", opOr: "UNION", opNot: "NOT", opOptional: "OPTIONAL", opWord: "TEXT",
	opWords: "TEXT", opPhrase: "INTERSECT", opFuzzy: "TEXT", opKeys: "ID-LIST", opTags: "TAG", opWithin: "GEO",
	opRange: "NUMERIC", opMissing: "MISSING", opNear: "VECTOR",
}

// iterator describes a node and its operands.
func iterator(n *node) []pair {
	pairs := []pair{textPair("Type", iteratorTypes[n.op])}
	switch n.op {
	case opWeight:
		return iterator(n.operands[0])
	case opWord:
		return append(pairs, textPair("Term", string(n.word.terms[written])))
	case opWords:
		return append(pairs, textPair("Term", n.pattern().String()))
	case opFuzzy:
		return append(pairs, textPair("Term", "FUZZY{"+string(n.letters)+"}"))
	case opNot, opOptional:
		return append(pairs, mapPair("Child iterator", iterator(n.operands[0])...))
	case opAnd, opOr, opPhrase:
		var children [][]pair
		for _, operand := range n.operands {
			children = append(children, iterator(operand))
		}
		return append(pairs, mapsPair("Child iterators", children...))
	}
	return pairs
}

func millisPair(name string, d time.Duration) pair {
	return numberPair(name, float64(d.Microseconds())/1000)
}

// mapsPair returns a pair whose value is an array of maps.
func mapsPair(name string, maps ...[]pair) pair {
	return pair{name, func(r *resp.Reply) {
		r.Array(len(maps))
		for _, pairs := range maps {
			replyPairs(r, pairs)
		}
	}}
}
