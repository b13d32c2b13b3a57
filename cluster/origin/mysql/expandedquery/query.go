package expandedquery

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"duva/cluster/origin/driver/autodepends"
)

// Variable is the prefix of the user variables that stand for parameters: @duva_1 for $1, and so on.
const Variable = "duva_"

// StandIn is a user variable that marks a WITH query as a placeholder for the view with the same name.
const StandIn = Variable + "view"

var errUntranslatable = errors.New("the server's form of the query is missing, unknown or too large")

var (
	setOperators = []string{"union", "intersect", "except"}
	limits       = []string{"limit", "offset", "fetch"}
	lastClauses  = append([]string{"having", "window", "qualify", "order"}, limits...)
)

// Relation is a table or a view.
type Relation struct {
	Schema, Table string
	SQL           string // its name in a dependency
	Columns       []autodepends.Column
	Definition    []string // a view's definition, split into words; nil for a table
}

// Schema describes the relations of a query.
type Schema struct {
	Relations []Relation
	KeyKinds  map[string]bool // column kinds whose values can be mapped to keys

	// MariaDB is set if the server is MariaDB, whose expanded form names a merged view in FROM, but that view's tables
	// in expressions.
	MariaDB bool
}

// translation holds the state for translating one query.
type translation struct {
	*Schema
	operands int // FROM operands translated so far
	failed   bool
	unknown  string          // the first word that is not known to be harmless
	names    map[string]bool // lowercase names of columns, results and windows
	compared map[*item]int   // see noteComparisons: the parameter of each comparison, by its first item
}

// scope is one SELECT, or one definition in a WITH clause.
type scope struct {
	*translation
	outer *scope

	with       phrase // the definition: name (columns) as (query)
	recursive  bool
	sources    []source
	conditions []condition // join conditions, deferred until all sources are known
	aggregated bool
	ordered    bool
}

// source is a table or a query with the names of its columns.
type source struct {
	autodepends.Query
	alias   string
	columns []string
	parts   []source // a query's own sources, if the server may merge it into another query
	equated []int    // parameters that WHERE requires to equal a numeric or time column
}

// Translate translates the subquery in words, which must be "select ... from (subquery) ...". numeric lists the
// parameters that can match rows only as numbers or times.
func Translate(words []string, schema *Schema) (_ autodepends.Query, numeric []int, _ error) {
	t := &translation{Schema: schema, names: map[string]bool{}, compared: map[*item]int{}}
	t.noteNames(words)
	for _, r := range schema.Relations {
		for _, c := range r.Columns {
			t.names[strings.ToLower(c.Name)] = true
		}
	}
	_, rest := nest(words).until("from")
	q := (&scope{translation: t}).query(rest.at(1).inner)
	switch {
	case t.failed:
		return autodepends.Opaque(), nil, errUntranslatable
	case t.unknown != "":
		return autodepends.Opaque(), nil, fmt.Errorf("the effect of %q in the query is unknown", t.unknown)
	}
	return q.Query, t.numericParams(words, q.equated), nil
}

func (t *translation) fail() source {
	t.failed = true
	return source{Query: autodepends.Opaque()}
}

func (s *scope) inner() *scope { return &scope{translation: s.translation, outer: s} }

// query translates a query whose enclosing scope is s.
func (s *scope) query(p phrase) source {
	recursive := p.at(1).is("recursive")
	for p.at(0).is("with", ",") {
		head, rest := p[1:].skip("recursive").until("as")
		if len(head) == 0 || len(rest) < 2 {
			return s.fail()
		}
		if p = rest[2:]; !isStandIn(rest[1].inner) {
			s = s.inner()
			s.with, s.recursive = slices.Concat(head, rest[:2]), recursive
		}
	}
	branches := p.split(setOperators...)
	q := s.branch(branches[0])
	for _, branch := range branches[1:] {
		q = source{
			Query:   autodepends.Union(q.Query, s.branch(branch.skip("all", "distinct")).Query),
			columns: q.columns,
		}
	}
	q.Sealed = q.Sealed || p.has(limits...) || p.contains(func(i item) bool { return i.is("over", "rownum") })
	return q
}

// isStandIn reports whether the body of a WITH query is marked with StandIn.
func isStandIn(body phrase) bool {
	return !body.contains(item.isQuery) && body.contains(func(i item) bool { return i.name() == StandIn })
}

// branch translates a query without a set operator.
func (s *scope) branch(p phrase) source {
	switch {
	case p.at(0).is("select"):
		return s.inner().selection(p.skip("select", "distinct"))
	case p.at(0).isQuery() && !p[1:].contains(item.isQuery):
		q := s.query(p[0].inner)
		s.addSubqueries(q.Node, p[1:])
		return q
	}
	return s.fail()
}

// selection translates what follows the keyword SELECT.
func (s *scope) selection(p phrase) (q source) {
	p, last := p.until(lastClauses...)
	p, groups := p.until("group")
	p, where := p.until("where")
	outputs, from := p.until("from")
	q.Node, s.ordered = new(autodepends.Node), last.has("order")
	if from != nil && !from.matches("from", "dual") {
		q.Required = append(q.Required, s.from(from[1:]))
	}
	for _, c := range append(s.conditions, condition{q.Node, where.skip("where")}) {
		s.addCondition(c.node, c.phrase)
		s.noteComparisons(c.phrase)
	}
	q.equated = s.equatedParams(where.skip("where"))
	for i, output := range outputs.split(",") {
		expression, alias := output.until("as")
		term, name := s.term(expression), alias.at(1).name()
		isOutput := func(group phrase) bool {
			return s.term(group) == term || group.matches(alias.at(1).word) && name != "" ||
				group.matches(strconv.Itoa(i+1))
		}
		if groups != nil && !slices.ContainsFunc(groups.skip("group", "by").split(","), isOutput) {
			term = autodepends.Term{} // the value comes from an arbitrary row in the group
		}
		q.Outputs, q.columns = append(q.Outputs, term), append(q.columns, name)
	}
	others := new(autodepends.Node)
	s.addSubqueries(others, slices.Concat(outputs, groups, last))
	// An aggregate without GROUP BY returns a row even if its tables are empty.
	if s.aggregated && groups == nil || groups.has("rollup", "cube", "sets") {
		q.Query, q.equated = autodepends.Opaque(q.Node), nil
	}
	if q.Optional = append(q.Optional, others); groups == nil {
		q.parts = s.sources
	}
	return q
}
