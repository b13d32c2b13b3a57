package binlogcheck

import (
	"regexp"
	"strings"
)

// ExpandLists rewrites comparisons such as $1 IN (id, slug) in query to the equivalent of $1 = id OR $1 = slug.
// Otherwise MySQL would give the parameter the type of the first value, and then compare the slugs as numbers too.
func ExpandLists(query string) string {
	q := locatedWords{sql: query}
	for _, at := range word.FindAllStringSubmatchIndex(query, -1) {
		text, isComment := query[at[0]:at[1]], at[2] >= 0
		if !isComment {
			q.words = append(q.words, text)
			q.offsets = append(q.offsets, at[0])
		} else if strings.HasPrefix(text, "/*!") || strings.HasPrefix(text, "/*M!") {
			return query // only the server knows whether it executes such a comment
		}
	}
	for i := 1; i < len(q.words); i++ {
		if expanded, ok := q.expandAt(i); ok {
			return ExpandLists(expanded)
		}
	}
	return query
}

var (
	// weakerThanIn matches the words that bind less tightly than IN, unlike the + in 1 + $1 IN (a, b).
	weakerThanIn = regexp.MustCompile(`(?i)^([(,]|select|where|on|having|and|or|xor|not|when|then|else)$`)
	// repeatable matches an operand that is safe to duplicate, because it depends only on parameters.
	repeatable = regexp.MustCompile(`(?i)^(((lower|upper|trim)?\()*\$\d+\)*,?)+$`)
	// constants matches a list of numbers and strings.
	constants = regexp.MustCompile(`^([-\d(),.]|'[^']*')*$`)
	// ofSubquery matches the words that show that parentheses hold a subquery rather than a list of values.
	ofSubquery = regexp.MustCompile(`(?i)^(select|with|table|values|union|except|intersect|order|limit)$`)
)

// locatedWords holds the words of some SQL, with their byte offsets.
type locatedWords struct {
	sql     string
	words   words
	offsets []int
}

// span holds the indexes of an expression's first and last words.
type span struct{ first, last int }

func (q *locatedWords) is(i int, keyword string) bool {
	return i < len(q.words) && strings.EqualFold(q.words[i], keyword)
}

func (q *locatedWords) endOf(i int) int      { return q.offsets[i] + len(q.words[i]) }
func (q *locatedWords) text(s span) string   { return q.sql[q.offsets[s.first]:q.endOf(s.last)] }
func (q *locatedWords) joined(s span) string { return strings.Join(q.words[s.first:s.last+1], "") }

// expandAt expands the IN comparison that starts at word index first, and returns the resulting SQL. ok is false if
// there is none to expand.
func (q *locatedWords) expandAt(first int) (sql string, ok bool) {
	left := span{first, first}
	if q.is(first, "(") {
		_, left.last = q.list(first)
	} else if q.is(first+1, "(") {
		_, left.last = q.list(first + 1)
	}
	in := left.last + 1
	sign, junction := "", " OR "
	if q.is(in, "NOT") {
		in++
		sign, junction = "NOT ", " AND "
	}
	if !q.is(in, "IN") || !weakerThanIn.MatchString(q.words[first-1]) || !repeatable.MatchString(q.joined(left)) {
		return "", false
	}
	values, last := q.list(in + 1)
	if len(values) < 2 || constants.MatchString(q.joined(span{in + 1, last})) {
		return "", false
	}
	var conditions []string
	for _, value := range values {
		conditions = append(conditions, sign+"("+q.equality(left, value)+")")
	}
	return q.sql[:q.offsets[first]] + "(" + strings.Join(conditions, junction) + ")" + q.sql[q.endOf(last):], true
}

// equality returns the SQL condition that a equals b. It compares row values column by column, because NumericParams
// understands only that form.
func (q *locatedWords) equality(a, b span) string {
	ofA, _ := q.list(a.first)
	ofB, last := q.list(b.first)
	areRows := len(ofA) > 1 && len(ofA) == len(ofB) && last == b.last
	if !areRows {
		return q.text(a) + " = (" + q.text(b) + ")"
	}
	var conditions []string
	for i := range ofA {
		conditions = append(conditions, q.equality(ofA[i], ofB[i]))
	}
	return strings.Join(conditions, " AND ")
}

// list returns the values in the parentheses that start at index open, and the index of the closing parenthesis. If
// there is no such list, it returns nil and open.
func (q *locatedWords) list(open int) (values []span, last int) {
	if !q.is(open, "(") {
		return nil, open
	}
	depth, first := 0, open+1
	for i := first; i < len(q.words); i++ {
		endsValue := depth == 0 && (q.is(i, ",") || q.is(i, ")"))
		switch {
		case endsValue && i == first, depth == 0 && ofSubquery.MatchString(q.words[i]):
			return nil, open
		case endsValue && q.is(i, ")"):
			return append(values, span{first, i - 1}), i
		case endsValue:
			values = append(values, span{first, i - 1})
			first = i + 1
		case q.is(i, "("):
			depth++
		case q.is(i, ")"):
			depth--
		}
	}
	return nil, open
}
