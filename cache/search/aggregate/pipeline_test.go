package aggregate

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The scripts in cache/testdata/search show each step and each reducer.

var testNames = Names{
	Column: func(name string) (int, error) {
		i := slices.Index([]string{"n", "t", "gone"}, name)
		if i < 0 {
			return 0, errors.New("no column " + name)
		}
		return i, nil
	},
	Parameter: func(name string) ([]byte, error) { return []byte(name), nil },
}

// compute returns the value of an expression, or its error.
func compute(text string) string {
	e, err := Parse([]byte(text), testNames)
	if err != nil {
		return err.Error()
	}
	var m meter
	switch v := e.evaluate(&m, &Row{Values: []Value{NumberOf(7), TextOf([]byte("Tea's")), {}}}); {
	case m.err != nil:
		return m.err.Error()
	case !v.exists():
		return "null"
	default:
		return string(v.asText())
	}
}

var expressions = map[string]string{
	"1 + 2*3 - 4/8": "6.5", "8-2-1": "5", "2^3^2": "512", "(1+1) * -@n % 4": "-2", "1e-3+.5": "0.501", "-1/0": "-inf",
	"1 || 0 && 0": "1", "!(@n >= 7) || @n != '7.0'": "0", `@t == 'Tea\'s' && "a" < "b"`: "1", "$12 > 9": "1",
	"@gone + 1": "null", "@gone < 1": "0", "@gone == NULL": "1", "exists(@gone) && @t * 2": "0", "@t != 1": "1",
	"LOWER(substr(@t, -4, 2))": "ea", "substr(@t, 9, inf)": "", "case(startswith(@t, 'T'), strlen(@t), 0)": "5",
	"hour(7300)": "7200", "2^60": "1152921504606846976", "geodistance('0,0', 0, 1)": "111226.3", "@x": "no column x",

	"substr('report.pdf', 0, -4)": "report", "substr(@t, 1, -9)": "", "substr(@t, -0.5, 2)": "Te",
	"contains('aaa', 'aa')": "2", "contains('é', '')": "3", "format('%s%%/%s', @n, @gone)": "7%/(null)",
	"split(' a;b,, ', ',;') == split('a,b')": "1", "split('aa,b') < split('b')": "1", "split(@gone)": "null",

	"year(17e8)": "2023", "month(17e8)": "1698796800", "monthofyear(17e8)": "10", "dayofweek(17e8)": "2",
	"dayofmonth(17e8)": "14", "dayofyear(17e8)": "317", "year(-1)": "1969", "year(inf)": "null", "day(@t)": "null",
	"timefmt(17e8)": "2023-11-14T22:13:20Z", "timefmt(0, '%c %Z %%F')": "Thu Jan  1 00:00:00 1970 GMT %F",
	"timefmt(1672531200, '%G-%V %U %W %u %j %-d %r')": "2022-52 01 00 7 001 1 12:00:00 AM", "timefmt(@t)": "null",
	"parsetime(timefmt(17e8))": "1700000000", "parsetime('2023-13', '%Y-%m')": "null", "parsetime('9', '%s')": "9",
	"parsetime('Tue 14  november 23 11:43:20 pm +01:30', '%A %e %b %y %r %z')": "1700000000",
	"day(-1)": "-86400", "parsetime('1970 -0330', '%Y %z')": "12600",
}

func TestExpressions(t *testing.T) {
	for text, want := range expressions {
		assert.Equal(t, want, compute(text), text)
	}
	for text, want := range map[string]string{
		"1 2": "offset 2", "(1": "expected )", "'a": "expected '", "n": "begins with @", "abs(1, 2)": "cannot take 2",
		"format('%s')": "one argument", "format('%d', 1)": "cannot use", "format('%')": "cannot use",
		"timefmt(0, '%Q')": `support "%Q"`, "parsetime('1', '%V')": `support "%V"`,
		strings.Repeat("(", 1000): "at most 64 levels", strings.Repeat("1^", maxOperands) + "1": "4096 operands",
		strings.Repeat(" ", maxExpressionBytes+1): "the limit is 65536",
	} {
		assert.Contains(t, compute(text), want)
	}
}

// FuzzExpression checks that parentheses do not change an expression.
func FuzzExpression(f *testing.F) {
	for text := range expressions {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		_, err := Parse([]byte(text), testNames)
		enclosed := compute("(" + text + ")")
		if err == nil && len(text) < maxDepth {
			require.Equal(t, compute(text), enclosed)
		}
	})
}

// run passes rows through steps, and also returns the number of slices.
func run(rows []*Row, steps ...Step) (result []*Row, slices int, err error) {
	next := func() (r *Row) {
		if len(rows) > 0 {
			r, rows = rows[0], rows[1:]
		}
		return r
	}
	p := New(steps)
	for !p.Advance(10*heapWork, next) {
		slices++
	}
	result, _, err = p.Result()
	return result, slices, err
}

func TestTheOrderOfArrivalDoesNotShow(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	var rows []*Row
	for i := range 300 {
		large := NumberOf([]float64{1e16, 1, -1e16}[i%3])
		rows = append(rows, &Row{Position(i), []Value{NumberOf(float64(r.IntN(9))), NumberOf(float64(i)), large}})
	}
	want := slices.Clone(rows)
	slices.SortStableFunc(want, func(a, b *Row) int { return cmp.Compare(a.Values[0].Number, b.Values[0].Number) })
	r.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })

	got, turns, err := run(rows, &Sort{Keys: []SortKey{{Column: 0}}, MaxRows: All}, &Limit{Offset: 20, Count: 100})
	require.NoError(t, err)
	require.Len(t, got, 100)
	assert.Greater(t, turns, 20)
	for i, row := range got {
		require.Equal(t, want[20+i].Values[1].Number, row.Values[1].Number, "row %d", i)
	}

	got, _, err = run(rows, &Group{Reducers: []Reducer{{Function: Sum, Of: 2}, {Function: First, Of: 1, Column: 1}}})
	require.NoError(t, err)
	assert.Equal(t, "100 0", string(got[0].Values[0].Text)+" "+string(got[0].Values[1].Text))
}

func TestAPipelineStopsAtItsLimits(t *testing.T) {
	rows := slices.Repeat([]*Row{{Values: []Value{TextOf(make([]byte, 1<<20))}}}, maxBytes>>20)
	_, _, err := run(rows)
	assert.Equal(t, errSize, err)
	_, _, err = run(rows, &Limit{Count: 1})
	assert.NoError(t, err, "only the rows that it keeps count")

	e, err := Parse([]byte(strings.Repeat("strlen(@n)+", 100)+"0"), testNames)
	require.NoError(t, err)
	_, _, err = run(rows, &Filter{e})
	assert.Equal(t, errWork, err)

	lists := slices.Repeat([]Value{{List, 2, []byte("\x01a\x01a")}}, 2)
	_, _, err = run([]*Row{{Values: lists}}, &Group{By: make([]int, 64)})
	assert.Equal(t, errWork, err, "the combinations of elements count")

	_, _, err = run(rows, &Group{groups: make([]*group, maxRows, maxRows+1)})
	assert.Equal(t, errRows, err)
}
