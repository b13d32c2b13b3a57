package search

import (
	"bytes"
	"fmt"
	"math"
	"strings"

	"duva/resp"
)

// explanation is the form of the reply to FT.EXPLAIN and FT.EXPLAINCLI, which show a query's syntax tree in Redis's
// notation.
type explanation uint8

const (
	unexplained explanation = iota
	asText
	asLines
)

// maxExplanationBytes limits an explanation, which repeats the field names and the indentation for every term. A longer
// one is cut off.
const maxExplanationBytes = 4 << 20

// parseExplain parses FT.EXPLAIN, which takes the arguments of either FT.SEARCH or FT.AGGREGATE.
func (c *command) parseExplain(a *arguments, q *request, form explanation) {
	c.explains = form
	asAggregation, fresh := *a, *q
	q.parseSearch(a)
	if a.err == nil {
		return
	}
	*q = fresh
	new(command).parseAggregate(&asAggregation, q)
	if asAggregation.err == nil {
		*a = asAggregation
	}
}

func (q *request) replyExplanation(r *resp.Reply, form explanation) {
	e := explainer{q: q}
	e.query()
	if form == asText {
		r.Bulk(e.text)
		return
	}
	lines := bytes.Split(e.text, []byte("\n"))
	r.Array(len(lines))
	for _, line := range lines {
		r.Bulk(line)
	}
}

// explainer writes a syntax tree, one node per line.
type explainer struct {
	q     *request
	text  []byte
	depth int
}

func (e *explainer) full() bool { return len(e.text) > maxExplanationBytes }

func (e *explainer) line(format string, args ...any) {
	if e.full() {
		return
	}
	e.text = append(e.text, strings.Repeat("  ", e.depth)...)
	e.text = append(fmt.Appendf(e.text, format, args...), '\n')
	if e.full() {
		e.text = append(e.text, "...\n"...)
	}
}

// block writes the lines of body between a head and a tail.
func (e *explainer) block(head, tail string, body func()) {
	e.line("%s{", head)
	e.depth++
	body()
	e.depth--
	e.line("}%s", tail)
}

func (e *explainer) query() {
	q := e.q
	if q.knn == none {
		e.node(q.root)
		return
	}
	c := q.vectors[q.knn]
	clause := fmt.Sprintf("{K=%d nearest vectors %s}", q.k, e.vector(c))
	if q.root.op == opAll {
		e.line("VECTOR %s", clause)
		return
	}
	e.block("VECTOR ", " => "+clause, func() { e.node(q.root) })
}

func (e *explainer) vector(c *vectorClause) string {
	text := "in vector index associated with field @" + e.q.def.fields[c.field].name
	if c.name != "" {
		text += ", yields distance as `" + c.name + "`"
	}
	return text
}

func (e *explainer) node(n *node) {
	operands := func() {
		for _, operand := range n.operands {
			e.node(operand)
		}
	}
	switch field := e.q.def.fields[n.field].name; {
	case e.full():
	case n.isText():
		e.words(n)
	case n.op == opAll:
		e.line("<WILDCARD>")
	case n.op == opOr && len(n.operands) == 0:
		e.line("<empty>")
	case n.op == opOr:
		e.block("UNION ", "", operands)
	case n.op == opAnd:
		e.block("INTERSECT ", "", operands)
	case n.op == opNot:
		e.block("NOT", "", operands)
	case n.op == opOptional:
		e.block("OPTIONAL", "", operands)
	case n.op == opWeight:
		e.block("", fmt.Sprintf(" => { $weight: %g; }", n.weight), operands)
	case n.op == opKeys:
		e.line("IDS {%s}", bytes.Join(n.tags, []byte(",")))
	case n.op == opTags:
		e.block("TAG:@"+field+" ", "", func() { e.tags(n) })
	case n.op == opWithin:
		e.line("GEO %s:{%s}", field, n.circle.text)
	case n.op == opRange:
		e.line("NUMERIC {%s}", rangeText(field, n))
	case n.op == opMissing:
		e.line("ISMISSING{%s}", field)
	case n.op == opNear:
		c := e.q.vectors[n.clause]
		e.line("VECTOR {Vectors that are within %g distance radius %s}", c.radius, e.vector(c))
	}
}

func (e *explainer) tags(n *node) {
	for _, tag := range n.tags {
		e.line("%s", tag)
	}
	for _, p := range n.patterns {
		e.line("%s", p.String())
	}
}

// words writes a text node.
func (e *explainer) words(n *node) {
	switch scope := e.scope(n); {
	case n.op == opFuzzy:
		e.line("%sFUZZY{%s}", scope, string(n.letters))
	case n.op == opWords:
		e.line("%s%s", scope, n.pattern().String())
	case n.op == opPhrase:
		e.block(scope+"EXACT ", "", func() {
			for _, word := range n.operands {
				e.words(word)
			}
		})
	case n.word.terms[inflected] == nil:
		e.line("%s%s", scope, n.word.terms[written])
	default:
		e.block(scope+"UNION ", "", func() {
			e.line("%s%s", scope, n.word.terms[written])
			e.line("%s+%s(expanded)", scope, n.word.terms[inflected][1:])
			if stem := n.word.terms[bare]; stem != nil {
				e.line("%s%s(expanded)", scope, stem)
			}
		})
	}
}

// scope returns the fields of a text node, as in "@title|body:", or "" if it searches all text fields.
func (e *explainer) scope(n *node) string {
	var names []string
	all := true
	for i := range e.q.def.fields {
		if f := &e.q.def.fields[i]; n.scope.has(uint32(i)) {
			names = append(names, f.name)
		} else if f.typ == textField {
			all = false
		}
	}
	if all {
		return ""
	}
	return "@" + strings.Join(names, "|") + ":"
}

// pattern returns the word of an opWords node.
func (n *node) pattern() *pattern {
	text := bytes.ReplaceAll(bytes.Trim(n.words, "\x00"), []byte{wordEnd}, []byte(" "))
	return &pattern{text, n.words[0] != wordEnd, n.words[len(n.words)-1] != wordEnd}
}

func (p *pattern) String() string {
	switch {
	case !p.anyStart:
		return fmt.Sprintf("PREFIX{%s*}", p.text)
	case !p.anyEnd:
		return fmt.Sprintf("SUFFIX{*%s}", p.text)
	}
	return fmt.Sprintf("INFIX{*%s*}", p.text)
}

// rangeText returns the condition of an opRange node, as in "1.000000 <= @n < 2.000000".
func rangeText(field string, n *node) string {
	low, lowOperator := boundText(max(n.first, numberKey(math.Inf(-1))), -1)
	high, highOperator := boundText(min(n.last, numberKey(math.Inf(1))), 1)
	return strings.Join([]string{low, lowOperator, "@" + field, highOperator, high}, " ")
}

// boundText returns a bound and its operator. A node stores an exclusive bound as the inclusive one next to it, so this
// picks whichever of the two equivalent forms has the shorter number.
func boundText(key uint64, outward int) (number, operator string) {
	inclusive, exclusive := numberOf(key), numberOf(key+uint64(outward))
	length := func(f float64) int { return len(fmt.Sprint(f)) }
	if length(exclusive) < length(inclusive) && !math.IsNaN(exclusive) {
		return boundNumber(exclusive), "<"
	}
	return boundNumber(inclusive), "<="
}

func boundNumber(f float64) string {
	return strings.TrimPrefix(strings.ToLower(fmt.Sprintf("%f", f)), "+")
}
