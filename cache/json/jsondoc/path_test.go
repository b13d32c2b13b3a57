package jsondoc

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const shop = `{"n":2,"a b":{"it's":0,"é\"":1},"list":[0,1,2,3,4],"none":[],"re":"^P","items":[` +
	`{"id":1,"name":"pen","price":1.5,"tags":["x","y"],"on":true},` +
	`{"id":2,"name":"Pad\n","price":10,"tags":[],"size":{"w":1,"h":2}},` +
	`{"id":9007199254740993,"name":"ink","price":2.0,"size":{"h":2.0,"w":1},"on":null}]}`

var selections = map[string]string{
	`$.n`: `2`, `.n`: `2`, `n`: `2`, `["n"]`: `2`, `$.['n']`: `2`, `$n`: ``, `$.n.n`: ``, `$[0]`: ``, `$.list.n`: ``,
	`$['a b']['it\'s']`: `0`, `$["a b"]["\u00e9\""]`: `1`, `$['a b'].*`: `0 1`, `$['re', "n"]`: `"^P" 2`,
	`list[1]`: `1`, `$.list[-1]`: `4`, `$.list[5]`: ``, `$.list[-6]`: `0`, `$.list[99999999999999999999]`: ``,
	`$.list[3,0,3]`: `3 0 3`, `$.list[1:3]`: `1 2`, `$.list[:2]`: `0 1`, `$.list[-2:]`: `3 4`, `$.list[::2]`: `0 2 4`,
	`$.list[3:1]`: ``, `$.list[-9:9]`: `0 1 2 3 4`, `$.list[::-2]`: `4 2 0`, `$.list[3:0:-1]`: `3 2 1`, `$.list[ 0 , -1: ]`: `0 4`,
	`$.list [1] `: `1`, `items[?(@ .size .w)] .id`: `2 9007199254740993`,
	`$.none[0]`: ``, `$.none[*]`: ``, `$.none[::-1]`: ``,
	`$..w`: `1 1`, `..tags[0]`: `"x"`, `$.items[0]..*`: `1 "pen" 1.5 ["x","y"] true "x" "y"`, `$..[4]`: `4`,
	`$.items[?(@.price<2)].id`:                     `1`,
	`$.items[?@.price >= 2].name`:                  `"Pad\n" "ink"`,
	`$.items[?(@.price==$.n)].name`:                `"ink"`,
	`$.items[?(@.id==9007199254740992)].name`:      ``,
	`$.items[?(@.id>9007199254740992)].name`:       `"ink"`,
	`$.items[?(@.on)].name`:                        `"pen" "ink"`,
	`$.items[?(!@.on)].id`:                         `2`,
	`$.items[?(@.on!=true)].name`:                  `"Pad\n" "ink"`,
	`$.items[?(@.on==null)].name`:                  `"ink"`,
	`$.items[?(@.id==1||@.id==2&&@.price>10)].id`:  `1`,
	`$.items[?((@.id==1||@.id==2)&&@.price>5)].id`: `2`,
	`$.items[?(@.name<'Pad!')].id`:                 `2`,
	`$.items[?(@.name>1)].id`:                      ``,
	`$.items[?(@.tags[*]=="y")].id`:                `1`,
	`$.items[?(@.tags[?(@=="x")])].id`:             `1`,
	`$.items[?(@.size==$.items[1].size)].name`:     `"Pad\n" "ink"`,
	`$.items[?(@.name=~"(?i)^p\w+")].id`:           `1 2`,
	`$.items[?(@.name =~ $.re)].id`:                `2`,
	`$.list[?(@>2)]`:                               `3 4`,
	`$['a b'][?(@<=0)]`:                            `0`,
}

var pathErrors = map[string]string{
	``: "expected a name at column 1", `$.`: "expected a name at column 3", `$..`: "expected a name", `a b`: "expected '.' or '[' at column 3",
	`$[`: "expected a name in quotes", `$[a]`: "expected a name in quotes", `$[1`: "expected ',' or ']'", `$['a`: "closing quote",
	`$[-]`: "expected a digit", `$[::0]`: "must not be 0", `$.a.length()`: "expected '.' or '['", "$.\xff": "UTF-8",
	`$[?(@.a=1)]`: "expected a comparison", `$[?(@.a+1==2)]`: "expected a comparison", `$[?(1)]`: "expected a comparison",
	`$[?(@.a==)]`: "expected '@'", `$[?(@=~1)]`: "regular expression in quotes", `$[?(@=~"(")]`: "missing closing )",
	`$[?(@=~"(abcde){1000}")]`:         "too large",
	`$[?` + strings.Repeat("(!", 20):   "32 levels",
	`$` + strings.Repeat("[?@", 40):    "32 levels",
	`$` + strings.Repeat(".a", 40_000): "64 KiB",
}

func find(t testing.TB, w *Workspace, doc Value, text string) ([]Match, error) {
	t.Helper()
	var p Path
	require.NoError(t, p.Parse([]byte(text)), text)
	w.Begin(len(doc))
	return w.Find(&p, doc)
}

func TestPathsSelectValues(t *testing.T) {
	var w Workspace
	doc := compact(t, shop)
	for text, want := range selections {
		matches, err := find(t, &w, doc, text)
		require.NoError(t, err, text)
		var got []string
		for _, m := range matches {
			got = append(got, string(m.In(doc)))
		}
		assert.Equal(t, want, strings.Join(got, " "), text)
	}
}

func TestPathErrorsSayWhereAndWhy(t *testing.T) {
	for text, want := range pathErrors {
		assert.ErrorContains(t, new(Path).Parse([]byte(text)), want, "%.40s", text)
	}
}

func TestPathsThatMultiplyTheWorkAreRefused(t *testing.T) {
	deep := strings.Repeat("[", 100) + "1" + strings.Repeat("]", 100)
	wide := "[" + strings.Repeat("1,", 2000) + "1]"
	for text, doc := range map[string]string{
		`$..*..*..*..*..*..*.a`:                  deep,
		`$` + strings.Repeat("[0,0]", 60) + ".a": deep,
		`$[?($[?($[?(@==1)])])]`:                 wide,
		`$[?($[*]<$[*])]`:                        wide,
		`$[?(@=~"(a?){1000}b")]`:                 `["` + strings.Repeat("a", 20_000) + `"]`,
	} {
		var p Path
		require.NoError(t, p.Parse([]byte(text)))
		pauses := 0
		w := Workspace{Pause: func() { pauses++ }}
		w.Begin(len(doc))
		w.Restrict(10 * SliceEffort)
		_, err := w.Find(&p, Value(doc))
		assert.ErrorIs(t, err, ErrTooMuchEffort, text)
		assert.InDelta(t, 10, pauses, 1, text)
	}
}

func TestAFilterLooksForAValueOfTheDocumentOnce(t *testing.T) {
	doc := `{"u":[` + strings.Repeat(`{"v":1},`, 3000) + `{"v":7},{"v":9}],"least":5,"most":8}`
	var p Path
	require.NoError(t, p.Parse([]byte(`$.u[?(@.v > $.least && !$.none && @.v < $.most)].v`)))
	var w Workspace
	w.Begin(len(doc))
	matches, err := w.Find(&p, Value(doc))
	require.NoError(t, err)
	require.Len(t, matches, 1)
	assert.Equal(t, "7", string(matches[0].In(Value(doc))))
}

func FuzzPath(f *testing.F) {
	for _, table := range []map[string]string{selections, pathErrors} {
		for text := range table {
			f.Add(text[:min(len(text), 200)], shop)
		}
	}
	f.Fuzz(func(t *testing.T, text, document string) {
		var w Workspace
		var p Path
		doc, err := w.Compact(nil, []byte(document))
		if p.Parse([]byte(text)) != nil || err != nil {
			return
		}
		w.Begin(len(doc))
		w.Restrict(1 << 20)
		matches, err := w.Find(&p, doc)
		if err != nil || p.IsRoot() {
			return
		}
		if p.IsStatic() {
			require.LessOrEqual(t, len(matches), 1)
		}
		for _, m := range matches {
			require.True(t, json.Valid(m.In(doc)), "%s", m.In(doc))
			w.Remove(m)
		}
		rest, err := w.Apply(nil, doc)
		require.NoError(t, err)
		require.Equal(t, compact(t, string(rest)), rest)
		require.Equal(t, len(matches) == 0, len(rest) == len(doc))
	})
}
