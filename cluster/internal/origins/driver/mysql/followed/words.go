package followed

import (
	"regexp"
	"slices"
	"strings"

	"duva/cluster/internal/origins/driver/mysql/binlog"
)

// word matches a comment as its first group, or else a quoted text, a name or a sign.
var word = regexp.MustCompile(`(?s)(/\*M?!\d*|/\*.*?\*/|(?:#|--\s)[^\n]*)|'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.|"")*"|` +
	"`(?:[^`]|``)*`" + `|[\w$[:^ascii:]]+|\S`)

// words is the rest of some SQL.
type words []string

func split(sql string) (w words) {
	for _, match := range word.FindAllStringSubmatch(sql, -1) {
		if match[1] == "" {
			w = append(w, match[0])
		}
	}
	return w
}

// take removes some keywords or signs if they come next, and reports whether they did.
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

// next removes a word, and returns it without the quotes of a name.
func (w *words) next() (text string) {
	if len(*w) > 0 {
		text, *w = (*w)[0], (*w)[1:]
	}
	if len(text) > 1 && (text[0] == '`' || text[0] == '"') {
		return strings.ReplaceAll(text[1:len(text)-1], text[:1]+text[:1], text[:1])
	}
	return text
}

// name takes the name of a table, for which schema is the default.
func (w *words) name(schema string) binlog.Name {
	first := w.next()
	if w.take(".") {
		return binlog.Name{Schema: first, Table: w.next()}
	}
	return binlog.Name{Schema: schema, Table: first}
}

// list takes the columns of a key, such as (a(10), b DESC).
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

// sources returns the names that stand where a query has its tables. Some may be none, as in EXTRACT(DAY FROM x).
func sources(query, schema string) (names []binlog.Name) {
	inFrom := []bool{false} // for the query and each open parenthesis
	expected := false
	for w := split(query); len(w) > 0; {
		switch top := len(inFrom) - 1; {
		case w.takeOneOf("FROM", "JOIN", "STRAIGHT_JOIN", "TABLE"):
			inFrom[top], expected = true, true
		case w.take("FOR"): // as in USE INDEX FOR ORDER BY
			w.next()
		case w.takeOneOf("SELECT", "WITH", "WHERE", "GROUP", "ORDER", "LIMIT"):
			inFrom[top], expected = false, false
		case w.take("("):
			inFrom = append(inFrom, expected)
		case w.take(")"):
			inFrom, expected = inFrom[:max(top, 1)], false
		case w.take(","):
			expected = inFrom[top]
		case expected:
			names, expected = append(names, w.name(schema)), false
		default:
			w.name(schema)
		}
	}
	return names
}
