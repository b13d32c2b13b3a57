package jsondoc

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

var compactForms = map[string]string{
	" {\r\n\t\"b\" : [ 1 , { } , [ ] ] , \"a\" : null } ": `{"b":[1,{},[]],"a":null}`,
	"\xef\xbb\xbftrue": `true`,
	`[1.0,1.50,-0,1E+2,123456789012345678901234567890,0.1e-400]`: `[1.0,1.50,-0,1E+2,123456789012345678901234567890,0.1e-400]`,
	`"\u0041\/\u00e9\ud83d\ude00\u000A\u001F\u0022\\\ufffd"`:     `"A/é😀\n\u001f\"\\` + "\ufffd" + `"`,
	`{"a":1,"b":2,"\u0061":{"c":1,"c":2},"d":0,"b":[]}`:          `{"a":{"c":2},"b":[],"d":0}`,
	`{"a":1,"a":2,"a":3}`: `{"a":3}`,
}

var syntaxErrors = map[string]string{
	``:                 "unexpected end of the text at line 1 column 1",
	`hello`:            "expected value (a string needs double quotes) at line 1 column 1",
	"{\n \"a\": 1,\n}": "expected a name in double quotes (JSON allows no trailing comma) at line 3 column 1",
	`[/**/]`:           "JSON has no comments",
	`[-Infinity]`:      "no Infinity",
	`[1,,]`:            "expected value at line 1 column 4",
	`[1 2]`:            "expected ',' or ']'",
	`{"a" 1}`:          "expected ':'",
	`{"a":1]`:          "expected ',' or '}'",
	`1 2`:              "unexpected text after the value",
	`01`:               "leading zero",
	`1.`:               "after the decimal point",
	`1e`:               "in the exponent",
	`-`:                "expected a digit",
	`NaN`:              "JSON has no NaN",
	`1e309`:            "number out of range",
	`"a`:               "unexpected end",
	"\"a\nb\"":         "control character",
	"\"\xe9\"":         "invalid UTF-8 at line 1 column 2",
	`"\x"`:             "invalid escape",
	`"\ud83d"`:         "unpaired surrogate",
	`"\ude00\ud83d"`:   "unpaired surrogate",
	"\xff\xfe1\x00":    "not UTF-16",
	"[\x001\x00]\x00":  "not UTF-16",
	"0." + strings.Repeat("1", maxNumberBytes): "more than 2048 characters",
}

func compact(t testing.TB, text string) Value {
	t.Helper()
	v, err := new(Workspace).Compact(nil, []byte(text))
	require.NoError(t, err, text)
	return v
}

func TestCompactForm(t *testing.T) {
	for text, want := range compactForms {
		got, err := new(Workspace).Compact([]byte("before"), []byte(text))
		require.NoError(t, err, text)
		assert.Equal(t, "before"+want, string(got))
	}
}

func TestSyntaxErrorsSayWhereAndWhy(t *testing.T) {
	for text, want := range syntaxErrors {
		_, err := new(Workspace).Compact(nil, []byte(text))
		assert.ErrorContains(t, err, want, "%q", text)
	}
}

func TestNestingIsLimited(t *testing.T) {
	nested := func(n int) string { return strings.Repeat("[", n) + `"]["` + strings.Repeat("]", n) }
	assert.Equal(t, MaxDepth, new(Workspace).Depth(compact(t, nested(MaxDepth))))
	_, err := new(Workspace).Compact(nil, []byte(nested(MaxDepth+1)))
	assert.ErrorIs(t, err, ErrTooDeep)
}

func TestLongTokensAreReadInSlices(t *testing.T) {
	var members []string
	for i := range 10_000 {
		members = append(members, fmt.Sprintf(`"%d":0`, i))
	}
	for _, text := range []string{
		`"` + strings.Repeat("a€", 4*SliceEffort) + `"`, // characters straddle the windows
		`"` + strings.Repeat(`\\\"`, SliceEffort) + `"`,
		"[" + strings.Repeat("1,", 2*SliceEffort) + "1]",
		"{" + strings.Join(members, ",") + "}",
	} {
		pauses := 0
		w := Workspace{Pause: func() { pauses++ }}
		doc, err := w.Compact(nil, []byte(text))
		require.NoError(t, err)
		assert.True(t, text == string(doc), text[:20])
		assert.Greater(t, pauses, 2, text[:20])

		pauses = 0
		assert.Equal(t, len(doc), w.skip(doc, 0))
		assert.Positive(t, pauses, text[:20])
	}
}

// decode is the judge of what a text means.
func decode(t testing.TB, text []byte) (v any) {
	t.Helper()
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	require.NoError(t, d.Decode(&v), "%s", text)
	return v
}

func FuzzCompact(f *testing.F) {
	for _, table := range []map[string]string{compactForms, syntaxErrors} {
		for text := range table {
			f.Add([]byte(text))
		}
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var w Workspace
		doc, err := w.Compact(nil, text)
		text = bytes.TrimPrefix(text, []byte("\xef\xbb\xbf"))
		if err != nil {
			if json.Valid(text) && utf8.Valid(text) {
				require.Regexp(t, "surrogate|out of range|2048|128", err.Error())
			}
			return
		}
		require.True(t, json.Valid(text) && utf8.Valid(text))
		require.LessOrEqual(t, len(doc), len(text))
		require.Equal(t, decode(t, text), decode(t, doc))
		require.Equal(t, len(doc), w.skip(doc, 0))

		formatted, err := w.Format(nil, doc, &Style{Indent: []byte("\t"), Newline: []byte("\n"), Space: []byte(" ")})
		require.NoError(t, err)
		var want bytes.Buffer
		require.NoError(t, json.Indent(&want, doc, "", "\t"))
		require.Equal(t, want.String(), string(formatted))
		require.Equal(t, doc, compact(t, want.String()))
		if doc.Kind() == String {
			require.Equal(t, decode(t, doc), string(w.Text(doc)))
		}
	})
}

func TestSizeIsLimited(t *testing.T) {
	simtest.Slow(t)
	text := bytes.Repeat([]byte("x"), MaxBytes+1)
	text[0], text[MaxBytes] = '"', '"'
	var w Workspace
	buffer, err := w.Compact(nil, text)
	assert.ErrorIs(t, err, ErrTooLarge)
	text[MaxBytes-1], text[MaxBytes] = '"', ' '
	_, err = w.Compact(buffer, text)
	assert.NoError(t, err)
}
