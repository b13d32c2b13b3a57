package expandedquery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"duva/cluster/origin/driver/autodepends"
)

// addCondition adds p, an expression that is true for every row of n.
func (s *scope) addCondition(n *autodepends.Node, p phrase) {
	p = p.bare()
	if conjuncts := p.conjuncts(); len(conjuncts) > 1 {
		for _, conjunct := range conjuncts {
			s.addCondition(n, conjunct)
		}
		return
	}
	left, rest := p.until("=", "in")
	term := s.term(left)
	switch compares := rest != nil && term != (autodepends.Term{}); {
	case p.matches("<", "in_optimizer", ">", "(") && p[3].inner.matches("1", ",", "exists", "("):
		s.addCondition(n, p[3].inner[2:])
	case s.isFilter(p):
		s.addSubqueries(n, p[len(p)-1].inner)
	case p.matches("exists", "("):
		n.Required = append(n.Required, s.query(p[1].inner).Node)
	case compares && rest.matches("in", "(") && rest[1].isQuery():
		q := s.query(rest[1].inner)
		n.Required = append(n.Required, q.Node)
		s.equate(n, term, q.Output(0))
	case compares && rest.matches("=", "(") && rest[1].isQuery():
		s.equate(n, term, n.AddScalar(s.query(rest[1].inner).Query))
	case compares:
		s.equate(n, term, s.term(rest[1:]))
		fallthrough
	default:
		s.addSubqueries(n, p)
	}
}

// equate records an equality. A parameter takes the kind of the other side if that kind can be mapped to keys. A
// decoded parameter (see decoded) only takes a binary kind.
func (s *scope) equate(n *autodepends.Node, a, b autodepends.Term) {
	if b.Param > 0 {
		a, b = b, a
	}
	if a.Param > 0 && s.KeyKinds[b.Kind] && (a.Name == "" || strings.Contains(b.Kind, "binary(")) {
		a.Kind = b.Kind
	}
	n.Equate(a, b)
}

// addSubqueries adds every subquery in the expression p to n. It also records aggregates, and checks that all other
// words are harmless.
func (s *scope) addSubqueries(n *autodepends.Node, p phrase) {
	for i, next := range p {
		// A stored or loadable function may be an aggregate, too.
		if p.at(i+1).is("(") && (next.is(aggregates...) || IsName(next.word) && !IsBuiltIn(next.word)) {
			s.noteAggregate(p[i+1].inner)
		}
		switch {
		case next.is("match"):
			s.addRanking(n, p[i+1:])
		case !s.knows(p, i): // such as :=, which lets one row affect all later ones
			s.unknown = cmp.Or(s.unknown, next.word)
		case next.isQuery():
			n.Optional = append(n.Optional, s.query(next.inner).Node)
		case p.isLogical(i) && s.isFilter(next.inner):
			s.addCondition(n, next.inner)
		default:
			s.addSubqueries(n, next.inner)
		}
	}
}

// isFilter reports whether p is a full-text MATCH whose relevance doesn't affect the result. Outside boolean mode,
// relevance determines the row order of a query without ORDER BY.
func (s *scope) isFilter(p phrase) bool {
	_, rest := p.until("against")
	if !p.at(0).is("match") || !rest.matches("against", "(") {
		return false
	}
	text := rest[1].inner
	return text.at(len(text)-2).is("boolean") || s.ordered && !text.has("expansion")
}

// addRanking handles a MATCH whose relevance matters; p is the text after MATCH. Relevance depends on how rare a row's
// words are in the whole table, so every row affects all keys.
func (s *scope) addRanking(n *autodepends.Node, p phrase) {
	columns, _ := p.until("against")
	first, _ := columns.bare().until(",")
	if scan := s.term(first).Scan; scan != nil && scan.Table != "" {
		n.Optional = append(n.Optional, autodepends.OfTable(scan.Table, nil).Node)
	} else {
		s.fail()
	}
}

// noteAggregate marks the scopes that an aggregate may belong to: its own, and those that its arguments refer to.
func (s *scope) noteAggregate(arguments phrase) {
	for s.aggregated = true; s != nil; s = s.outer {
		s.aggregated = s.aggregated || arguments.contains(func(i item) bool { return len(s.named(i.name())) > 0 })
	}
}

// named returns this scope's sources with the given alias.
func (s *scope) named(alias string) []source {
	return slices.DeleteFunc(slices.Clone(s.sources), func(q source) bool { return !strings.EqualFold(q.alias, alias) })
}

// term translates a column, a parameter, or a decoded parameter (see decoded). For any other expression, it returns the
// zero Term.
func (s *scope) term(p phrase) autodepends.Term {
	switch p = p.bare(); {
	case p.matches("@", ""):
		return autodepends.Term{Param: paramOf(p[1])}
	case p.matches("unhex", "("), p.matches("uuid_to_bin", "(") && !s.MariaDB:
		return s.decoded(p[0].word, p[1].inner)
	case p.matches("", ".", ""), p.matches("", ".", "", ".", ""):
		return s.column(p[len(p)-3].name(), p[len(p)-1].name())
	}
	return autodepends.Term{}
}

// decoded translates UNHEX or UUID_TO_BIN applied to a parameter, whether or not its dashes are removed first. The
// result's Name distinguishes it from other forms of that parameter.
func (s *scope) decoded(function string, arguments phrase) autodepends.Term {
	digits, order := arguments.until(",")
	if digits.matches("replace", "(") {
		if text, rest := digits[1].inner.until(","); rest.matches(",", "'-'", ",", "''") {
			digits = text
		}
	}
	t := s.term(digits)
	if t.Param == 0 || t.Name != "" || order != nil && (len(order) != 2 || !order[1].is("0", "1", "false", "true")) {
		return autodepends.Term{}
	}
	t.Name = fmt.Sprint(function, arguments)
	return t
}

func (s *scope) column(alias, name string) autodepends.Term {
	var found []source
	for ; s != nil; s = s.outer {
		found = append(found, s.named(alias)...)
	}
	if len(found) != 1 {
		return autodepends.Term{}
	}
	q := found[0]
	return q.Output(slices.IndexFunc(q.columns, func(c string) bool { return strings.EqualFold(c, name) }))
}
