package expandedquery

import (
	"slices"
	"strings"

	"duva/cluster/origin/driver/autodepends"
)

var joinWords = []string{"left", "semi", "anti", "join", "straight_join"}

// condition is an expression that is true for every row of node.
type condition struct {
	node *autodepends.Node
	phrase
}

// from translates a FROM clause, or a part of it in parentheses.
func (s *scope) from(p phrase) *autodepends.Node {
	if p.has("right", "full", "natural", "for", ",") {
		return s.fail().Node
	}
	first, rest := p.until(joinWords...)
	n := s.operand(first)
	for rest != nil {
		join := autodepends.Join
		if rest[0].is("left", "anti") {
			join = autodepends.LeftJoin
		}
		p, rest = rest.skip(joinWords...).until(joinWords...)
		right, on := p.until("on")
		c := condition{new(autodepends.Node), on.skip("on")}
		n = join(n, s.operand(right), c.node)
		s.conditions = append(s.conditions, c)
	}
	return n
}

// operand translates one side of a join.
func (s *scope) operand(p phrase) *autodepends.Node {
	if p.matches("(") {
		return s.from(p[0].inner)
	}
	var q source
	p, _ = p.until("use", "force", "ignore") // index hints
	switch s.operands++; {
	case s.operands > autodepends.MaxScans:
		q = s.fail()
	case p.matches("(", ""):
		q = s.outer.query(p[0].inner)
	case p.matches("lateral", "(", ""):
		q = s.query(p[1].inner)
	case p.matches("json_table", "(", "") && !p.contains(item.isQuery):
		document, _ := p[1].inner.until("columns")
		q.Query = autodepends.Opaque()
		s.addSubqueries(q.Node, document)
	case p.matches("", ".", ""), p.matches("", ".", "", ""):
		q = s.relation(p[0].name(), p[2].name())
	case p.matches(""), p.matches("", ""):
		q = s.unqualified(p[0].name())
	default:
		q = s.fail()
	}
	q.alias = p.at(len(p) - 1).name()
	s.sources = append(s.sources, q)
	return q.Node
}

// unqualified translates one use of a WITH query or a relation.
func (s *scope) unqualified(name string) source {
	at := s
	for at != nil && (at.with == nil || !strings.EqualFold(at.with[0].name(), name)) {
		at = at.outer
	}
	switch {
	case at == nil:
		return s.relation("", name)
	case len(s.find("", name)) > 0: // ambiguous: the server may have omitted a table's schema
		return s.fail()
	case len(at.with) == 1: // a recursive query refers to itself
		return source{Query: autodepends.Opaque()}
	}
	body := at.with[len(at.with)-1].inner
	if at.recursive {
		self := at.outer.inner()
		self.with = at.with[:1]
		return source{Query: autodepends.Opaque(self.query(body).Node)}
	}
	q := at.outer.query(body)
	if at.with[1].is("(") {
		q.columns = nil
		for _, column := range at.with[1].inner.split(",") {
			q.columns = append(q.columns, column.at(0).name())
		}
	}
	return q
}

// find returns the relations that a name may refer to. MariaDB may omit any schema, not just the default one.
func (t *translation) find(schema, table string) []Relation {
	return slices.DeleteFunc(slices.Clone(t.Relations), func(r Relation) bool {
		return !strings.EqualFold(r.Table, table) || schema != "" && !strings.EqualFold(r.Schema, schema)
	})
}

// relation translates one use of a table or a view.
func (s *scope) relation(schema, table string) (q source) {
	found := s.find(schema, table)
	if len(found) != 1 {
		return s.fail()
	}
	r := found[0]
	if r.Definition == nil {
		q.Query = autodepends.OfTable(r.SQL, r.Columns)
	} else {
		view := (&scope{translation: s.translation}).query(nest(r.Definition))
		if len(view.columns) != len(r.Columns) { // the user cannot see all columns
			view.Outputs = nil
		}
		if q.Query = view.Query; s.MariaDB {
			s.sources = append(s.sources, view.parts...)
		}
	}
	for _, c := range r.Columns {
		q.columns = append(q.columns, c.Name)
	}
	return q
}
