package sqlrows

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/persist/rdb"
)

// collect describes the value of rows, which have spaces between them and | between their columns.
func collect(t *testing.T, as, rows string) string {
	v := Value{Form: Form{As: as, Most: 3}}
	for text := range strings.FieldsSeq(rows) {
		var row [][]byte
		for column := range strings.SplitSeq(text, "|") {
			row = append(row, []byte(column))
			if column == "NULL" {
				row[len(row)-1] = nil
			}
		}
		v.Add(row)
		clear(row[0]) // a driver uses its buffer again
	}
	found, err := v.Found()
	switch {
	case err != nil:
		return err.Error()
	case !found.Exists:
		return "absent"
	case found.Dump == nil:
		return string(found.Value)
	}
	r, err := rdb.NewPayloadReader(found.Dump, 1<<20, rdb.Options{Containers: true})
	require.NoError(t, err)
	_, err = r.Next()
	require.NoError(t, err)
	var all []string
	for e, err := r.Element(); err != io.EOF; e, err = r.Element() {
		require.NoError(t, err)
		all = append(all, fmt.Sprintf("%s=%v", e.Text, e.Score))
	}
	return strings.Join(all, " ")
}

func TestAValueIsCompleteOrRefused(t *testing.T) {
	for _, tt := range []struct{ as, rows, want string }{
		{"", "", "[]"},
		{"", `2 NULL "a"`, `[2,null,"a"]`},
		{"json", "{} {} {} {}", "refused: the query returns more than 3 rows; raise the option rows, or add a LIMIT"},
		{"list", "", "absent"},
		{"list", "b a b", "b=0 a=0 b=0"},
		{"list", "a NULL b", "refused: row 2 has a NULL, which a list cannot hold; use coalesce or IS NOT NULL"},
		{"set", "b a b", "a=0 b=0"},
		{"zset", "b|1.5 a|-Infinity b|1.50", "a=-Inf b=1.5"},
		{"zset", "a|1 a|2", "refused: row 2 repeats a member with another score; use GROUP BY"},
		{"zset", "a|NaN", "refused: the score in the second column of row 1 is not a number"},
		{"zset", "a|2026-01-02", "refused: the score in the second column of row 1 is not a number"},
	} {
		assert.Equal(t, tt.want, collect(t, tt.as, tt.rows), "as %s: %s", tt.as, tt.rows)
	}
}

func TestColumnsMustFitTheForm(t *testing.T) {
	for _, tt := range []struct{ as, fit, misfit string }{
		{"", "a", ""}, {"json", "a b", "a b a"}, {"list", "a", "a b"}, {"set", "a", "a b"}, {"zset", "a a", "a"},
	} {
		assert.NoError(t, Form{As: tt.as}.Check(strings.Fields(tt.fit)), tt.as)
		assert.ErrorAs(t, Form{As: tt.as}.Check(strings.Fields(tt.misfit)), &origin.Refused{}, tt.as)
	}
}
