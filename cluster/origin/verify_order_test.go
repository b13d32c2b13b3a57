package origin

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyAnOpenOrderMayDiffer(t *testing.T) {
	for _, tt := range []struct {
		query   string
		allRows bool
		a, b    string
		same    bool
	}{
		{"SELECT a FROM t", true, `[1,2]`, `[2,1]`, true},
		{"SELECT a FROM t", true, `[1,1,2]`, `[1,2,2]`, false},
		{"SELECT a FROM t", true, `[[1,2]]`, `[[2,1]]`, false},
		{"SELECT a FROM t", false, `[1,2]`, `[2,1]`, false},
		{"SELECT '(' FROM t Order\nBy a", true, `[1,2]`, `[2,1]`, false},
		{"SELECT rank() OVER (ORDER BY a) FROM t -- order by", true, `[1,2]`, `[2,1]`, true},
		{"SELECT json_agg(a) AS a FROM t", false, `{"a":[1, 2]}`, `{"a":[2, 1]}`, true},
		{"SELECT json_agg(a) AS a FROM t", false, `{"a":[1],"b":[2]}`, `{"a":[2],"b":[1]}`, false},
		{"SELECT JSON_ARRAYAGG(a ORDER BY a) FROM t", false, `[1,2]`, `[2,1]`, false},
	} {
		d := UnorderedIn(tt.query, tt.allRows)
		assert.Equal(t, tt.same, d.Digest([]byte(tt.a), nil) == d.Digest([]byte(tt.b), nil), "%+v", tt)
	}
	a, b, d := [2][]byte{[]byte("a")}, [2][]byte{[]byte("b")}, Unordered{Rows: true}
	assert.Equal(t, d.Digest(nil, [][2][]byte{a, b}), d.Digest(nil, [][2][]byte{b, a}))
	assert.NotEqual(t, d.Digest(nil, [][2][]byte{a, b}), d.Digest(nil, [][2][]byte{a, a}))
}
