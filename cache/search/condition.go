package search

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strings"

	"duva/cache/vector"
)

// condition parses what follows an @: a field name, and a condition that is valid for the field's type.
func (p *parser) condition() *node {
	fields := []int{p.field()}
	for p.takeAdjacent('|') {
		fields = append(fields, p.field())
		p.countTerm()
	}
	f := &p.q.def.fields[fields[0]]
	if len(fields) > 1 && slices.ContainsFunc(fields, func(i int) bool { return p.q.def.fields[i].typ != textField }) {
		return p.fail("only TEXT fields can be joined with |")
	}
	if f.typ == numericField && !p.sees(":") {
		return p.comparison(fields[0])
	}
	p.expect(":")
	switch {
	case f.typ == tagField && p.take("{"):
		return p.tags(fields[0])
	case f.typ == numericField && p.take("["):
		return p.numericRange(fields[0])
	case f.typ == geoField && p.take("["):
		return p.circle(fields[0])
	case f.typ == vectorField && p.take("[") && p.take("VECTOR_RANGE"):
		return p.vectorRange(fields[0])
	case f.typ == textField && !p.sees("{") && !p.sees("["):
		ignored := p.ignored
		n := p.operandOf(bindsField, fields)
		n.stop = n.stop && p.ignored > ignored
		return n
	}
	return p.fail(fmt.Sprintf("%s is a %v field, so its condition looks like %s",
		quoted(f.name), f.typ, conditionExamples[f.typ]))
}

var conditionExamples = [...]string{
	tagField: "{a | b}", numericField: "[1 10]", textField: "(some words)", vectorField: "[VECTOR_RANGE 0.2 $vector]",
	geoField: "[10.7 59.9 5 km]",
}

// tags parses tags up to the closing brace.
func (p *parser) tags(field int) *node {
	n := &node{op: opTags, field: field}
	for more := true; more; more = p.take("|") {
		tag := p.tag()
		tag.text = p.q.def.fields[field].appendTag(nil, tag.text)
		p.countTerm()
		if tag.anyStart || tag.anyEnd {
			n.patterns = append(n.patterns, tag)
		} else {
			n.tags = append(n.tags, tag.text)
		}
	}
	p.expect("}")
	slices.SortFunc(n.tags, bytes.Compare)
	return n
}

func (p *parser) tag() (tag pattern) {
	tag.anyStart = p.take("*")
	switch {
	case p.sees("w'"):
		p.fail(wildcards)
	case p.next() == '"' || p.next() == '\'':
		tag.text = unescapeTag(p.string())
	case p.take("$"):
		tag.text = p.textParameter()
	default:
		if tag.text = unescapeTag(p.bareTag()); len(tag.text) == 0 && !tag.anyStart {
			p.fail(`expected a tag; the empty one is written ""`)
		}
	}
	if tag.anyEnd = p.take("*"); tag.anyEnd && !p.sees("|") && !p.sees("}") {
		p.fail(wildcards)
	}
	return tag
}

// bareTag parses an unquoted tag. The result keeps its backslashes, but has no trailing white space.
func (p *parser) bareTag() []byte {
	from, end := p.at, p.at
	for p.at < len(p.text) && !strings.Contains("|}*", string(p.text[p.at:p.at+1])) {
		b := p.text[p.at]
		p.at++
		if b == '\\' && p.at < len(p.text) {
			p.at++
		}
		if b > ' ' {
			end = p.at
		}
	}
	return p.text[from:end]
}

// unescapeTag removes the backslashes before punctuation and white space.
func unescapeTag(text []byte) (tag []byte) {
	for i := 0; i < len(text); i++ {
		if text[i] == '\\' && i+1 < len(text) && (text[i+1] == '_' || !isWordByte(text[i+1])) {
			i++
		}
		tag = append(tag, text[i])
	}
	return tag
}

// value parses a number, a name or a parameter, and returns its text.
func (p *parser) value() []byte {
	if p.take("$") {
		return p.textParameter()
	}
	from := p.at
	for isWordByte(p.next()) || p.next() == '.' || p.next() == '-' || p.next() == '+' {
		p.at++
	}
	if p.at == from {
		p.fail("expected a value")
	}
	return p.text[from:p.at]
}

func (p *parser) number() float64 {
	sign := 1.0
	if p.sees("-$") && p.take("-") {
		sign = -1
	}
	from := p.at
	f, ok := parseNumber(p.value())
	if !ok && p.err == nil {
		p.at = from
		p.fail("expected a number")
	}
	return sign * f
}

func (p *parser) integer(name string, lo, hi int) int {
	n, ok := parseInteger(p.value(), lo, hi)
	if !ok {
		p.fail(fmt.Sprintf("%s must be an integer from %d to %d", name, lo, hi))
	}
	return n
}

// bound parses one end of a range and returns its inclusive numberKey. inward is 1 for the lower bound and -1 for the
// upper bound.
func (p *parser) bound(inward int) uint64 {
	if p.take("(") {
		return numberKey(p.number()) + uint64(inward)
	}
	return numberKey(p.number())
}

// numericRange parses two bounds, or one number, up to the closing bracket.
func (p *parser) numericRange(field int) *node {
	single := !p.sees("(")
	n := &node{op: opRange, field: field, first: p.bound(1)}
	n.last = n.first
	if !single || !p.sees("]") {
		p.take(",")
		n.last = p.bound(-1)
	}
	p.expect("]")
	return n
}

// comparison parses an operator and a number.
func (p *parser) comparison(field int) *node {
	n := &node{op: opRange, field: field, last: math.MaxUint64}
	switch {
	case p.take(">="):
		n.first = numberKey(p.number())
	case p.take(">"):
		n.first = numberKey(p.number()) + 1
	case p.take("<="):
		n.last = numberKey(p.number())
	case p.take("<"):
		n.last = numberKey(p.number()) - 1
	case p.take("=="):
		n.first = numberKey(p.number())
		n.last = n.first
	case p.take("!="):
		key := numberKey(p.number())
		n.last = key - 1
		return &node{op: opOr, operands: []*node{n, {op: opRange, field: field, first: key + 1, last: math.MaxUint64}}}
	default:
		return p.fail("expected a colon or a comparison")
	}
	return n
}

// vectorClause is a KNN or a VECTOR_RANGE.
type vectorClause struct {
	field  int
	origin vector.Origin
	vector []float32
	radius float32
	effort int    // how many candidates the search considers (EF_RUNTIME)
	name   string // name of the distance in the reply; may be empty for a range
}

// decode sets the clause's vector from blob, using the vector type of field f.
func (c *vectorClause) decode(f *field, blob []byte) (err error) {
	c.vector, err = f.vector.Decode(nil, blob)
	if err != nil {
		return Error(fmt.Sprintf("ERR the vector of the query does not suit the field %s: %v", quoted(f.name), err))
	}
	c.origin = f.vector.Metric.From(c.vector)
	return nil
}

// addClause parses the parameter that holds a query vector, adds a clause for it, and returns the clause's index.
func (p *parser) addClause(field int, radius float32) int {
	f := &p.q.def.fields[field]
	c := &vectorClause{field: field, radius: radius, effort: f.effort}
	p.expect("$")
	blob := p.parameter()
	switch {
	case p.err != nil:
	case f.typ != vectorField:
		p.fail(fmt.Sprintf("%s is a %v field, not a VECTOR", quoted(f.name), f.typ))
	case len(p.q.vectors) == maxVectors:
		p.fail(fmt.Sprintf("a query has at most %d vectors", maxVectors))
	default:
		p.err = c.decode(f, blob)
		if p.err != nil {
			p.at = len(p.text)
		}
	}
	p.q.vectors = append(p.q.vectors, c)
	return len(p.q.vectors) - 1
}

// vectorRange parses a radius and a vector up to the closing bracket.
func (p *parser) vectorRange(field int) *node {
	radius := p.number()
	if radius > math.MaxFloat32 {
		radius = math.Inf(1)
	}
	n := &node{op: opNear, clause: p.addClause(field, float32(max(radius, -math.MaxFloat32)))}
	p.expect("]")
	return n
}

// nearest parses a KNN clause after its opening bracket.
func (p *parser) nearest() {
	p.expect("KNN")
	p.q.k = p.integer("the K of KNN", 0, maxHits)
	p.expect("@")
	p.q.knn = p.addClause(p.field(), vector.Anywhere)
	c := p.q.vectors[p.q.knn]
	c.name = "__" + p.q.def.fields[c.field].name + "_score"
	for p.err == nil && !p.take("]") {
		if option := strings.ToUpper(p.name()); option == "AS" {
			c.name = string(p.value())
		} else {
			p.vectorAttribute(c, option)
		}
	}
	if p.takeArrow("{") {
		p.attributes(&node{op: opNear, clause: p.q.knn})
	}
}

// attributes parses n's attributes up to the closing brace. It returns n, wrapped in an opWeight node if there is a
// weight.
func (p *parser) attributes(n *node) *node {
	weighted := n
	for p.err == nil && !p.take("}") {
		p.expect("$")
		name := strings.ToUpper(p.name())
		p.expect(":")
		switch {
		case name == "WEIGHT":
			weighted = p.weigh(n)
		case n.op == opNear:
			p.vectorAttribute(p.q.vectors[n.clause], name)
		default:
			p.fail("the attribute " + quoted(name) + " is not supported here; a phrase is written in quotes")
		}
		p.take(";")
	}
	return weighted
}

// vectorAttribute parses the value of an attribute.
func (p *parser) vectorAttribute(c *vectorClause, name string) {
	switch name {
	case "YIELD_DISTANCE_AS":
		c.name = string(p.value())
	case "EF_RUNTIME", "SEARCH_WINDOW_SIZE":
		c.effort = p.integer(name, 1, math.MaxInt32)
	case "EPSILON", "BATCH_SIZE", "SHARD_K_RATIO", "SEARCH_BUFFER_CAPACITY": // Redis tuning; ignored
		p.number()
	case "HYBRID_POLICY", "USE_SEARCH_HISTORY":
		p.value()
	default:
		p.fail("unknown attribute " + quoted(name) + " of a vector clause")
	}
}
