package binlogcheck

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/config"
)

func TestATraceIsReadWithAndWithoutEscapes(t *testing.T) {
	const form = `/* select#1 */ select '"' from (select '$."a"', 'b\\' AS ` + "`c\nd`) duva limit 0"
	for _, text := range []string{form, strings.NewReplacer(`"`, `\"`, `\`, `\\`, "\n", `\n`).Replace(form)} {
		trace := `{"expanded_query": "` + text + "\"\n}"
		assert.Equal(t, form, expandedQuery(trace))
		assert.Empty(t, expandedQuery(trace[:len(trace)-9]))
	}
}

// unfollowed returns the result of analyze for a query and the server's form of it, which may be "".
func unfollowed(i *Inspector, query, form string) string {
	a, _ := i.begin(0).analyze(query, func(string) (string, error, error) {
		return `"expanded_query": "/* select#1 */ select '"' from (` + form + ") duva limit 0\"\n", nil, nil
	})
	return strings.Join(a.Unfollowed, ", ")
}

func TestTablesThatCannotBeKnownAreReported(t *testing.T) {
	for _, tt := range []struct{ query, form, want string }{
		{"SELECT 1 FROM a", "select 1 from a", ""},
		{"SELECT 1 FROM a", "select 1 from (a join b)", "its use of b"},
		{"SELECT 1 FROM a", "select 1 from other.a", "its use of a"},
		{"SELECT 1 /*!80000 + 1 */", "select 1 + 1", ""},
		{"SELECT 1 /*!80000 + 1 */", "", "the syntax /*!80000"},
		{"SELECT 1e0FROM a", "", "the syntax 1e0FROM"},
		{"SELECT 1. FROM a", "", "the syntax ."},
		{"SELECT 1.5e-3, a.*, '' /* a */ FROM { OJ a } -- b", "", ""},
		{"CALL p", "", "the statement CALL"},
		{"SELECT NEXT VALUE FOR s, LOAD_FILE('a')", "", "a sequence, the function LOAD_FILE"},
		{"SELECT other.abs(1)", "", "the function abs"},
		{"WITH w (a, b) AS (SELECT ABS(1), 2) SELECT 1 FROM (SELECT 1) x (c)", "", ""},
	} {
		assert.Equal(t, tt.want, unfollowed(shop(), tt.query, tt.form), tt.query)
	}
}

// withFunctions returns an inspector for some functions, each with its name, its declaration, its time and its body.
func withFunctions(all ...[]string) *Inspector {
	return &Inspector{Schema: "shop", Ask: func(_ int, sql string, args ...string) ([][]string, error) {
		switch {
		case sql == functionsQuery && args[0] == "shop":
			return all, nil
		case sql == bodyQuery:
			return [][]string{all[slices.IndexFunc(all, func(f []string) bool { return f[0] == args[1] })][3:]}, nil
		}
		return nil, nil
	}}
}

func TestAStoredFunctionIsHarmlessOnlyIfAllThatIsKnownAgrees(t *testing.T) {
	i := withFunctions(
		[]string{"pure", "NO SQL", "", "RETURN abs(x) + pure(1)"}, []string{"hidden", "NO SQL", "", ""},
		[]string{"nvl", "CONTAINS SQL", "", ""}, []string{"liar", "NO SQL", "", "RETURN (SELECT 1 FROM t)"},
		[]string{"caller", "NO SQL", "", "RETURN `liar` (1)"})
	assert.Equal(t, "the hidden body of hidden, the function nvl, the function liar, the function caller, "+
		"the function pure",
		unfollowed(i, "SELECT pure(1), shop.hidden(1), nvl(1), liar(1), caller(1), other.pure(1)", ""))
}

func TestAReplacedFunctionChangesTheFingerprintOfItsCallers(t *testing.T) {
	for query, want := range map[string]bool{"SELECT f(1)": true, "SELECT abs(1)": false} {
		at := func(time string) string {
			return withFunctions([]string{"f", "NO SQL", time, ""}).Inspect(0, &config.Origin{Get: query}).Fingerprint
		}
		assert.Equal(t, want, at("1") != at("2"), query)
	}
}
