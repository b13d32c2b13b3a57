package expanded

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"duva/cluster/internal/origins/driver/derive"
)

var aggregates = strings.Fields(`avg bit_and bit_or bit_xor count group_concat json_arrayagg json_objectagg max min
	st_collect std stddev stddev_pop stddev_samp sum var_pop var_samp variance`)

// addCondition adds an expression that is true for each row of a node.
func (s *scope) addCondition(n *derive.Node, p phrase) {
	p = p.bare()
	if conjuncts := p.conjuncts(); len(conjuncts) > 1 {
		for _, conjunct := range conjuncts {
			s.addCondition(n, conjunct)
		}
		return
	}
	left, rest := p.until("=", "in")
	term := s.term(left)
	switch compares := rest != nil && term != (derive.Term{}); {
	case p.matches("<", "in_optimizer", ">", "(") && p[3].inner.matches("1", ",", "exists", "("):
		s.addCondition(n, p[3].inner[2:])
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

// equate notes an equality, in which a parameter takes the type of the other side.
func (s *scope) equate(n *derive.Node, a, b derive.Term) {
	if b.Star > 0 {
		a, b = b, a
	}
	if a.Star > 0 && s.KeyKinds[b.Kind] && (a.Name == "" || strings.Contains(b.Kind, "binary(")) {
		a.Kind = b.Kind
	}
	n.Equate(a, b)
}

// addSubqueries adds the subqueries in any expression to a node, and notes the aggregates.
func (s *scope) addSubqueries(n *derive.Node, p phrase) {
	for i, next := range p {
		if function := p.at(i - 1); next.is("(") && (function.is(aggregates...) || function.quoted()) {
			s.noteAggregate(next.inner) // a stored function may be one, too
		}
		switch {
		case next.is(":"): // with :=, a row can affect all later ones
			s.fail()
		case next.isQuery():
			n.Optional = append(n.Optional, s.query(next.inner).Node)
		default:
			s.addSubqueries(n, next.inner)
		}
	}
}

// noteAggregate marks the levels to which an aggregate may belong: its own, and those of its arguments.
func (s *scope) noteAggregate(arguments phrase) {
	for s.aggregated = true; s != nil; s = s.outer {
		s.aggregated = s.aggregated || arguments.contains(func(i item) bool { return len(s.named(i.name())) > 0 })
	}
}

// named returns the sources of one level with an alias.
func (s *scope) named(alias string) []source {
	return slices.DeleteFunc(slices.Clone(s.sources), func(q source) bool { return !strings.EqualFold(q.alias, alias) })
}

// term translates an expression.
func (s *scope) term(p phrase) derive.Term {
	switch p = p.bare(); {
	case p.matches("@", ""):
		number, isParameter := strings.CutPrefix(p[1].name(), Variable)
		if star, err := strconv.Atoi(number); isParameter && err == nil {
			return derive.Term{Star: star}
		}
	case p.matches("unhex", "("), p.matches("uuid_to_bin", "(") && !s.MariaDB:
		return s.decoded(p[0].word, p[1].inner)
	case p.matches("", ".", ""), p.matches("", ".", "", ".", ""):
		return s.column(p[len(p)-3].name(), p[len(p)-1].name())
	}
	return derive.Term{}
}

// decoded translates a function that makes bytes of a parameter's digits, with or without dashes. The Name of the
// result tells it from other forms of that parameter.
func (s *scope) decoded(function string, arguments phrase) derive.Term {
	digits, order := arguments.until(",")
	if digits.matches("replace", "(") {
		if text, rest := digits[1].inner.until(","); rest.matches(",", "'-'", ",", "''") {
			digits = text
		}
	}
	t := s.term(digits)
	if t.Star == 0 || t.Name != "" || order != nil && (len(order) != 2 || !order[1].is("0", "1", "false", "true")) {
		return derive.Term{}
	}
	t.Name = fmt.Sprint(function, arguments)
	return t
}

func (s *scope) column(alias, name string) derive.Term {
	var found []source
	for ; s != nil; s = s.outer {
		found = append(found, s.named(alias)...)
	}
	if len(found) != 1 {
		return derive.Term{}
	}
	q := found[0]
	return q.Output(slices.IndexFunc(q.columns, func(c string) bool { return strings.EqualFold(c, name) }))
}
