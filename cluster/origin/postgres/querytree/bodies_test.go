package querytree

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestABodyThatReadsATableBreaksThePromiseOfItsFunction(t *testing.T) {
	for body, reads := range map[string]bool{
		"SELECT val FROM b WHERE id = $1":                   true,
		"SELECT val FROM ONLY public.B -- the end":          true,
		`SELECT 1 FROM unnest($1) u, "Big"`:                 true,
		"SELECT 1 FROM (unnest($1) u JOIN b ON true)":       true,
		"SELECT extract(year FROM (SELECT d FROM b))":       true,
		"SELECT E'it\\'s' -- it's\n|| val FROM /* the */ b": true,
		"TABLE b":                               true,
		"BEGIN RETURN val FROM b; END":          true,
		"BEGIN EXECUTE q INTO x; RETURN x; END": true,
		"SELECT f(1) + public.peek (1)":         true,
		"SELECT atomic()":                       true,

		"SELECT extract(year FROM b), substring(lower(a) FROM b), trim(BOTH FROM b)": false,
		"SELECT a IS DISTINCT FROM b, a IS NOT DISTINCT FROM b, b":                   false,
		"SELECT b.x FROM unnest(a, b) b, b(1) ORDER BY a, b":                         false,
		"WITH w AS (SELECT a, b) SELECT * FROM w, (SELECT a, b) x":                   false,
		"SELECT 'from b', $$from b$$ -- FROM b":                                      false,
		"SELECT f(peek)))":                                                           false,
	} {
		relations := []string{"b", "Big"}
		names := &Names{Functions: []Function{
			{Name: "f", Signature: "f(integer)", Body: body, Promised: true, Relations: relations},
			{Name: "peek", Body: "SELECT 1 FROM b", Relations: relations},
			{Name: "atomic", Reads: true},
		}}
		var want []string
		if reads {
			want = []string{"the function f(integer)"}
		}
		assert.Equal(t, want, Parse([]string{example}).Analyze(new(Schema), names).Unfollowed, body)
	}
}
