package importer

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The results are those of RedisJSON 2.8.3.
func TestJSONWritesInAFileHaveTheEffectThatTheyHadInRedis(t *testing.T) {
	for _, tt := range []struct{ doc, writes, want string }{
		{`{"a":[1,2,3]}`, `DEL k $.a[-9]`, `{"a":[2,3]}`},
		{`{"a":[1,2,3]}`, `SET k .a[-9] 7`, `{"a":[7,2,3]}`},
		{`{"a":[1,2]}`, `NUMINCRBY k $.a[1,-1] 3`, `{"a":[1,8]}`},
		{`{"a":[1,2]}`, `ARRPOP k FORMAT EXPAND $.a 0`, `{"a":[2]}`},
		{`{"a":[1,2]}`, `ARRPOP k $.a 0 ignored`, `{"a":[2]}`},
		{`{"a":[1,2]}`, `SET k $.a 1 FORMAT JSON XX`, `{"a":1}`},
		{`{"a":[1,2]}`, `MSET k $.a [] k $.a[1] 5`, `{"a":[]}`},
		{`{"a":[1,2]}`, `MSET k $.a [1,2,3] k $.a[-1] 5`, `{"a":[1,5,3]}`},
		{`{"a":{"b":1}}`, `MSET k $.a 1 k $.a.b 5`, `{"a":1}`},
		{`{"a":{"b":1}}`, `MSET k $.a {} k $.a.b 5`, `{"a":{}}`},
		{`{"a":{"b":1}}`, `MSET k $.a {} k $..b 5`, `{"a":{}}`},
		{`{"a":1}`, `MSET k $.b {} k $.b.c 5`, `{"a":1,"b":{}}`},
		{`{"a":1}`, `MSET k $.b 2 k $.b 5`, `{"a":1,"b":2}`},
		{`{"a\"\n":[1,2]}`, `MSET k $.b 2 k $.*[*] 5`, `{"a\"\n":[5,5],"b":2}`},
		{`{"a":[[1],[2]]}`, `ARRINSERT k $..* 0 []`, `{"a":[[[]],[[],1],[2]]}`},
		{`{"a":[[1,3],[2,4]]}`, `ARRPOP k $..* 0`, `{"a":[[4]]}`},
		{`{"a":{"a":{"x":1}}}`, `MERGE k $..a {"a":null}`, `{"a":{}}`},
		{`{"a":1}`, `DEL k $.a; JSON.SET k $.b 2`, `{"b":2}`},
		{`[1]`, `DEL k $[0]; JSON.ARRAPPEND k $ 2`, `[2]`},
	} {
		const deadline = "; PEXPIREAT k 9000"
		want, _, err := replayed(t, appendOnly("JSON.SET k $ "+tt.want+deadline))
		require.NoError(t, err)
		got, _, err := replayed(t, appendOnly("JSON.SET k $ "+tt.doc+deadline+"; JSON."+tt.writes))
		assert.NoError(t, err, tt.writes)
		assert.Equal(t, want, got, tt.writes)
	}
}

func TestAnEmptiedDocumentStaysDeletedWithoutProofThatRedisKeptIt(t *testing.T) {
	const emptied = `JSON.SET k $ [1]; PEXPIREAT k 9000; JSON.DEL k $[0]; `
	for _, next := range []string{"SET other v", "JSON.SET k $ 1", "JSON.MSET k $ 1", "RPUSH k v; PERSIST k"} {
		want, _, err := replayed(t, appendOnly(next))
		require.NoError(t, err, next)
		got, _, err := replayed(t, appendOnly(emptied+next))
		require.NoError(t, err, next)
		assert.Equal(t, want, got, next)
	}
}

func TestAnImportCopiesADocumentAgainIfAWriteMayDiffer(t *testing.T) {
	for line, want := range map[string]string{
		"JSON.DEL k $.a[-3]":                  "k",
		"JSON.NUMINCRBY k $[1,-1] 1":          "k",
		"JSON.ARRPOP k FORMAT EXPAND $..a":    "k",
		"JSON.MSET a $ 1 k $.a {} k $.a.b 1":  "k",
		"JSON.MSET a $[-12] 1 b $.x [1,2]":    "a",
		"JSON.SET k $.a[-1].b [1,2]":          "",
		`JSON.STRAPPEND k "a,b"`:              "",
		"JSON.ARRPOP k FORMAT EXPAND $.a[-1]": "",
	} {
		p := NewPlan(commands, alone)
		jobs, err := p.Add(words(line), nil)
		require.NoError(t, err, line)
		for _, job := range jobs {
			assert.NotContains(t, job.Args, []byte("FORMAT"), line)
		}
		var aside []string
		for _, key := range p.Aside() {
			aside = append(aside, key.Name)
		}
		assert.Equal(t, want, strings.Join(aside, " "), line)
		assert.Empty(t, p.Left(), line)
	}
}

func TestAnImportFromRedis7CopiesADocumentThatMayHaveBeenEmptied(t *testing.T) {
	for path, want := range map[string]int{"$.a": 1, "$[*]": 1, "a": 1, "$": 0, "$.a.b": 0, "a[0]": 0} {
		p := NewPlan(commands, alone)
		p.BeforeRedis8 = true
		_, err := p.Add(words("JSON.DEL k "+path), nil)
		require.NoError(t, err)
		assert.Equal(t, want, p.Count(), path)
	}
}
