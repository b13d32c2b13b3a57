package binlogcheck

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAListOfColumnsBecomesItsComparisons(t *testing.T) {
	for condition, want := range map[string]string{
		"$1 IN (id, p.slug) AND n":            "(($1 = (id)) OR ($1 = (p.slug))) AND n",
		"($1 not in (a # one\n, f(b, ')')))":  "((NOT ($1 = (a)) AND NOT ($1 = (f(b, ')')))))",
		"lower($1) IN (a, (SELECT b FROM t))": "((lower($1) = (a)) OR (lower($1) = ((SELECT b FROM t))))",
		"($1, $2) IN ((a, b), (b, a))":        "(($1 = (a) AND $2 = (b)) OR ($1 = (b) AND $2 = (a)))",
		"$1 IN (a, b) OR $2 IN (c, 1)":        "(($1 = (a)) OR ($1 = (b))) OR (($2 = (c)) OR ($2 = (1)))",
	} {
		assert.Equal(t, "WHERE "+want, ExpandLists("WHERE "+condition))
	}
}

func FuzzOtherUsesOfInStay(f *testing.F) {
	for _, condition := range []string{
		"id IN ($1, $2)", "1 + $1 IN (a, b)", "BINARY $1 IN (a, b)", "rand($1) IN (a, b)", "$1 IN (1, 'a')",
		"$1 IN (SELECT a FROM t, u)", "$1 IN ((SELECT a FROM t) ORDER BY 1, 1)", "POSITION($1 IN (a))",
		"a = 'OR $1 IN (a, b)'", "$1 IN (a /*!99999 , b */)", "$1 IN (a, b", "$1 IN (a, )", "$1 IN", "( IN (a, b)",
	} {
		assert.Equal(f, "WHERE "+condition, ExpandLists("WHERE "+condition))
		f.Add("WHERE " + condition)
	}
	f.Fuzz(func(t *testing.T, query string) {
		if !strings.Contains(query, "$") {
			assert.Equal(t, query, ExpandLists(query))
		}
		assert.GreaterOrEqual(t, Uses(ExpandLists(query), 0, false), Uses(query, 0, false))
	})
}
