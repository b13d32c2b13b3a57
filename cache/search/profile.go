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
	case kind != "SEARCH" && kind != "AGGREGATE":
		a.fail("FT.PROFILE needs SEARCH or AGGREGATE after the name of the index")
	case !a.take("QUERY"):
		a.fail("FT.PROFILE needs QUERY before the query")
	case kind == "SEARCH":
		q.parseSearch(a)
	default:
		c.parseAggregate(a, q)
	}
	if c.cursor != nil {
		a.unsupported("WITHCURSOR in FT.PROFILE", "use LIMIT")
	}
}

func (q *Query) replyProfile(r *resp.Reply, took time.Duration) {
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

func (q *Query) profile(took time.Duration) []pair {
	s, searching := q.current(), q.Searched-q.Parsed
	stage := func(name string, took time.Duration, results int) []pair {
		return []pair{textPair("Type", name), millisPair("Time", took), integerPair("Results processed", results)}
	}
	stages := [][]pair{stage("Index", searching, s.result.total)}
	if q.rows != nil {
		stages = append(stages, stage("Pipeline", took-q.Searched, len(q.rows.rows)))
	}
	root := iterator(s.q.root)
	if s.q.knn != none {
		root = []pair{textPair("Type", "VECTOR"), mapPair("Child iterator", root...)}
	}
	root = append(root, millisPair("Time", searching), integerPair("Number of reading operations", s.result.tested))
	return []pair{
		millisPair("Total profile time", took),
		millisPair("Parsing time", q.Parsed),
		millisPair("Pipeline creation time", 0), // part of parsing
		listPair("Warning", []string{"None"}),
		mapPair("Iterators profile", root...),
		mapsPair("Result processors profile", stages...),
	}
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
