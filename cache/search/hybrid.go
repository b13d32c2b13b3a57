package search

import (
	"math"
	"strings"

	"duva/cache/search/aggregate"
	"duva/cache/vector"
)

// FT.HYBRID runs a text search and a vector search, and fuses their best hits. The defaults and formulas come from
// RediSearch, src/hybrid.

// The positions of the two searches in command.requests.
const (
	byText = iota
	byVector
)

// fusion describes how FT.HYBRID combines its two lists of hits.
type fusion struct {
	window   int  // number of hits taken from each list
	linear   bool // LINEAR: sum the weighted scores; otherwise reciprocal rank fusion (RRF): sum 1 / (constant + rank)
	weights  [2]float64
	constant float64
	metric   vector.Metric

	name    string    // name of the combined score; may be empty
	names   [2]string // names of the per-list scores; may be empty
	columns [2]int
}

// vsimClause holds the arguments of VSIM, the vector search.
type vsimClause struct {
	vectorClause
	parameter string
	k         int // K of KNN; for a RANGE query, the constant none
	filter    []byte
}

// parseHybrid parses FT.HYBRID.
func (c *command) parseHybrid(a *arguments, q *request) {
	t, f := newTable(q), &fusion{window: 20, constant: 60, weights: [2]float64{0.3, 0.7}}
	c.table, c.fusion, q.dialect = t, f, 2
	if a.seesInteger() && !a.take("2") {
		a.fail("the number of queries of FT.HYBRID must be 2: one SEARCH and one VSIM")
	}
	text, v := f.parseSearch(a, q), f.parseSimilar(a, q.def)
	for a.more() {
		switch option := a.keyword("FT.HYBRID"); {
		case option == "COMBINE":
			f.parseCombine(a)
		case option == "NOSORT": // ignored, since any order is acceptable
		case option == "WITHCURSOR" || option == "EXPLAINSCORE":
			a.unsupported(option+" in FT.HYBRID", "use LIMIT for pages, and YIELD_SCORE_AS for the parts of a score")
		case !t.parseStep(a, option) && !q.parseCommonOption(a, option):
			a.fail("Unknown argument " + quoted(option) + " of FT.HYBRID")
		}
	}
	q.limit = f.window
	near := new(*q)
	q.withScores, q.unscoredTags = true, true
	q.parseQuery(a, text)
	near.parseQuery(a, v.filter)
	if len(q.vectors)+len(near.vectors) > 0 {
		a.fail("SEARCH and FILTER of FT.HYBRID cannot have a vector: give it to VSIM")
	}
	f.buildTable(a, t)
	if a.err == nil {
		near.columns, f.metric = q.columns, q.def.fields[v.field].vector.Metric
		c.requests = append(c.requests, near)
		v.addTo(a, near)
	}
}

// parseSearch reads the SEARCH clause and returns its query string.
func (f *fusion) parseSearch(a *arguments, q *request) (text []byte) {
	if !a.take("SEARCH") {
		a.fail("FT.HYBRID needs SEARCH and a query after the name of the index")
	}
	for text = a.value("SEARCH"); a.err == nil && !a.take("VSIM"); {
		switch {
		case a.take("SCORER"):
			q.scorerName = a.keyword("SCORER")
		case a.take("YIELD_SCORE_AS"):
			f.names[byText] = a.text("YIELD_SCORE_AS")
		default:
			a.fail("FT.HYBRID needs VSIM after SEARCH, whose only options are SCORER and YIELD_SCORE_AS")
		}
	}
	return text
}

// parseSimilar reads the arguments of VSIM.
func (f *fusion) parseSimilar(a *arguments, d *Definition) *vsimClause {
	v := &vsimClause{k: 10, filter: []byte("*")}
	name, parameter := a.text("VSIM"), a.value("VSIM")
	v.field, v.radius = d.field(strings.TrimPrefix(name, "@")), vector.Anywhere
	if v.field == none || d.fields[v.field].typ != vectorField || !hasPrefix(parameter, "$") {
		a.fail("VSIM needs a VECTOR field of the index and a parameter, such as @embedding $vector")
		return v
	}
	v.parameter, v.effort = string(parameter[1:min(len(parameter), maxNameBytes+2)]), d.fields[v.field].effort
	if a.take("RANGE") {
		v.k, v.radius = none, -1
	}
	if v.k == none || a.take("KNN") {
		a.within(a.list("KNN or RANGE", maxListed), func(a *arguments) { f.parseSimilarOption(a, v) })
	}
	if v.radius < 0 {
		a.fail("RANGE needs a RADIUS")
	}
	for filtered := false; ; {
		switch {
		case !filtered && a.take("FILTER"): // a second FILTER is a pipeline step
			v.filter, filtered = parseVectorFilter(a), true
		case a.take("YIELD_SCORE_AS"):
			f.names[byVector] = a.text("YIELD_SCORE_AS")
		default:
			return v
		}
	}
}

func (f *fusion) parseSimilarOption(a *arguments, v *vsimClause) {
	switch option := a.keyword("VSIM"); {
	case option == "K" && v.k != none:
		v.k = a.integer(option, 1, math.MaxInt)
	case option == "RADIUS" && v.k == none:
		v.radius = float32(min(a.number(option), math.MaxFloat32))
	case option == "EF_RUNTIME":
		v.effort = a.integer(option, 1, math.MaxInt32)
	case option == "EPSILON" || option == "SHARD_K_RATIO":
		a.number(option)
	case option == "YIELD_SCORE_AS":
		f.names[byVector] = a.text(option)
	default:
		a.fail("Unknown argument " + quoted(option) + " of KNN or RANGE")
	}
}

// parseVectorFilter reads the query string of a VSIM FILTER. It skips an optional count before the query, and Redis's
// tuning options after it.
func parseVectorFilter(a *arguments) []byte {
	text := a.value("FILTER")
	_, counted := parseInteger(text, 1, 5)
	if counted {
		text = a.value("FILTER")
	}
	for a.take("POLICY") || a.take("BATCH_SIZE") {
		a.value("POLICY or BATCH_SIZE")
	}
	return text
}

// addTo adds the vector clause to q, the request whose query is the VSIM filter.
func (v *vsimClause) addTo(a *arguments, q *request) {
	a.adopt(v.decode(&q.def.fields[v.field], q.parameter(a, v.parameter)))
	q.vectors, q.sortDistance = []*vectorClause{&v.vectorClause}, 0
	if v.k == none {
		q.root = &node{op: opAnd, operands: []*node{q.root, {op: opNear}}}
	} else {
		q.knn, q.k = 0, min(v.k, q.limit)
	}
}

func (f *fusion) parseCombine(a *arguments) {
	method := a.keyword("COMBINE")
	f.linear = method == "LINEAR"
	if !f.linear && method != "RRF" {
		a.unsupported("COMBINE "+quoted(method), "use RRF or LINEAR")
	}
	var list [][]byte
	if a.seesInteger() {
		list = a.list(method, maxListed)
	}
	a.within(list, func(a *arguments) {
		switch option := a.keyword(method); {
		case option == "WINDOW":
			f.window = a.integer(option, 1, maxWindow)
		case option == "CONSTANT" && !f.linear:
			f.constant = a.number(option)
		case option == "ALPHA" && f.linear:
			f.weights[byText] = a.number(option)
		case option == "BETA" && f.linear:
			f.weights[byVector] = a.number(option)
		case option == "YIELD_SCORE_AS":
			f.name = a.text(option)
		default:
			a.fail("Unknown argument " + quoted(option) + " of COMBINE " + method)
		}
	})
	if a.take("YIELD_SCORE_AS") {
		f.name = a.text("YIELD_SCORE_AS")
	}
}

// buildTable adds the columns and steps to t. The first step sorts the rows by their combined score.
func (f *fusion) buildTable(a *arguments, t *table) {
	if !t.loads {
		t.name("__key", keyColumn)
	}
	for i, name := range f.names {
		f.columns[i] = t.newColumn(a)
		if name != "" {
			t.name(name, f.columns[i])
		}
	}
	if f.name != "" {
		t.name(f.name, scoreColumn)
	} else if !t.loads {
		t.name("__score", scoreColumn)
	}
	best := []aggregate.SortKey{{Column: scoreColumn, Descending: true}, {Column: keyColumn}}
	t.steps = append(t.steps, &aggregate.Sort{Keys: best, MaxRows: aggregate.All})
	t.build(a)
	if !t.limited {
		t.limit(0, defaultRows)
	}
}

// fused is a hit from one or both searches, with its combined score.
type fused struct {
	*hit
	combined float64
	scores   [2]aggregate.Value
}

// join merges the hits of both searches by key, and computes their combined scores.
func (f *fusion) join(searches []*Search) (all []fused) {
	places := map[string]int{}
	for list, s := range searches {
		for rank := range s.result.hits {
			h := &s.result.hits[rank]
			at, known := places[string(h.key)]
			if !known {
				at, all = len(all), append(all, fused{hit: h})
				places[string(h.key)] = at
			}
			score := h.score
			if list == byVector {
				score = f.similarity(numberOf(h.number))
			}
			all[at].scores[list] = aggregate.NumberOf(score)
			if f.linear {
				all[at].combined += float64(f.weights[list] * score)
			} else {
				all[at].combined += 1 / (f.constant + float64(rank+1))
			}
		}
	}
	return all
}

// similarity converts a distance to a score, which is 1 for identical unit vectors.
func (f *fusion) similarity(distance float64) float64 {
	if f.metric == vector.L2 {
		return 1 / (1 + distance)
	}
	return 1 - distance/2
}
