package binlogcheck

import (
	"regexp"
	"slices"
	"strings"

	"duva/cluster/origin/mysql/binlog"
	"duva/cluster/origin/mysql/mywire"
)

// word matches one token: a comment (as group 1), a quoted string, an identifier or a symbol.
var word = regexp.MustCompile(`(?s)(/\*M?!\d*|/\*.*?\*/|` + mywire.LineComment + `)|` +
	`'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.|"")*"|` + "`(?:[^`]|``)*`" + `|[\w$[:^ascii:]]+|\S`)

// words holds the unconsumed tokens of some SQL.
type words []string

func split(sql string) (w words) {
	for _, match := range word.FindAllStringSubmatch(sql, -1) {
		if match[1] == "" {
			w = append(w, match[0])
		}
	}
	return w
}

// take consumes the given sequence of tokens if it comes next, and reports whether it did.
func (w *words) take(keywords ...string) bool {
	n := len(keywords)
	if len(*w) < n || !slices.EqualFunc((*w)[:n], keywords, strings.EqualFold) {
		return false
	}
	*w = (*w)[n:]
	return true
}

func (w *words) takeOneOf(keywords ...string) bool {
	return slices.ContainsFunc(keywords, func(keyword string) bool { return w.take(keyword) })
}

// next consumes a token, and returns it without any identifier quotes.
func (w *words) next() (text string) {
	if len(*w) > 0 {
		text, *w = (*w)[0], (*w)[1:]
	}
	if len(text) > 1 && (text[0] == '`' || text[0] == '"') {
		return strings.ReplaceAll(text[1:len(text)-1], text[:1]+text[:1], text[:1])
	}
	return text
}

// name consumes a table name. schema is the default schema.
func (w *words) name(schema string) binlog.Name {
	first := w.next()
	if w.take(".") {
		return binlog.Name{Schema: first, Table: w.next()}
	}
	return binlog.Name{Schema: schema, Table: first}
}

// list consumes the columns of a key, such as (a(10), b DESC).
func (w *words) list() (names []string) {
	for w.takeOneOf("(", ",") {
		names = append(names, w.next())
		if w.take("(") {
			w.next()
			w.take(")")
		}
		w.take("DESC")
	}
	w.take(")")
	return names
}

// sources returns the names that appear in table position in query. Some may not be tables, such as the names of WITH
// queries.
func sources(query, schema string) (names []binlog.Name) {
	type level struct{ selects, inFrom bool }
	levels := []level{{selects: true}} // one for the query, and one per open parenthesis
	expected := false
	for w := split(query); len(w) > 0; {
		switch top := &levels[len(levels)-1]; {
		case !top.selects && w.take("FROM"): // as in EXTRACT(DAY FROM x)
		case !top.inFrom && w.take("STRAIGHT_JOIN"): // an option of SELECT
		case w.takeOneOf("FROM", "JOIN", "STRAIGHT_JOIN", "TABLE"):
			top.inFrom, expected = true, true
		case w.takeOneOf("FOR", "{", "@"): // as in USE INDEX FOR ORDER BY, { OJ a LEFT JOIN b } and @limit
			w.next()
		case w.takeOneOf("SELECT", "WITH", "WHERE", "GROUP", "ORDER", "LIMIT"):
			*top, expected = level{selects: true}, false
		case w.take("("):
			levels = append(levels, level{inFrom: expected})
		case w.take(")"):
			levels, expected = levels[:max(len(levels)-1, 1)], false
		case w.take(","):
			expected = top.inFrom
		case expected:
			names, expected = append(names, w.name(schema)), false
		default:
			w.name(schema)
		}
	}
	return names
}

// at returns w[i], or "" if i is out of range.
func (w words) at(i int) string {
	if i < 0 || i >= len(w) {
		return ""
	}
	return w[i]
}

var (
	// usual matches a number, an operator symbol, or the start of a name, string or plain comment.
	usual = regexp.MustCompile(`(?is)^(\d+(e\d*)?$|0x[\da-f]+$|[a-z_$#[:^ascii:]]|['"\x60].|--|/\*([^!m]|m[^!])|` +
		`[-+*/%=<>!&|^~(){},.;:@]$)`)
	digits = regexp.MustCompile(`^\d`)
)

// oddWord returns the first token that the server might tokenize differently than split does, or "".
func oddWord(query string) string {
	w := words(word.FindAllString(query, -1))
	for i, text := range w {
		before, after := w.at(i-1), w.at(i+1)
		strayDot := text == "." && !digits.MatchString(after) &&
			(digits.MatchString(before) || noFunction.MatchString(before))
		if strayDot || !usual.MatchString(text) {
			return text
		}
	}
	return ""
}
