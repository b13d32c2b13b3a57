package search

import (
	"bytes"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// indexOf returns a fixture whose documents have the keys 0, 1 and so on.
func indexOf(t *testing.T, definition string, documents []map[string]string) *fixture {
	def, err := ParseDefinition(bytes.Fields([]byte("FT.CREATE i " + definition)))
	require.NoError(t, err)
	f := &fixture{def: def, index: NewIndex(def), source: hashes{all: map[string]map[string]string{}}}
	f.reader.Source = &f.source
	for i, fields := range documents {
		f.set(strconv.Itoa(i), fields)
	}
	return f
}

// The best document is the last one, which would lose a tie.
func TestTheBestMatchComesFirstWithAndWithoutScores(t *testing.T) {
	for _, tt := range []struct {
		definition, query string
		documents         []map[string]string
	}{
		{"SCHEMA a TEXT", "tea", []map[string]string{{"a": "tea jam"}, {"a": "tea tea tea"}}},
		{"NOFREQS SCHEMA a TEXT", "tea", []map[string]string{{"a": "tea tea tea"}, {"a": "tea jam"}}},
		{"SCHEMA a TEXT b TEXT WEIGHT 5", "te*",
			[]map[string]string{{"a": "tea", "b": "jam"}, {"a": "jam", "b": "tea"}}},
		{"SCHEMA a TAG", "@a:{common|rare}", []map[string]string{{"a": "common"}, {"a": "common"}, {"a": "rare"}}},
	} {
		f := indexOf(t, tt.definition, tt.documents)
		for _, option := range []string{";NOCONTENT", ";WITHSCORES"} {
			reply := f.answer(t, "FT.SEARCH;i;"+tt.query+option, (*Search).Partial)
			require.Empty(t, reply.Err())
			assert.Equal(t, strconv.Itoa(len(tt.documents)-1), string(reply.List[1].Text), tt.definition+option)
		}
	}
}

func TestASurveyCountsAllDocumentsThatTheUserMayRead(t *testing.T) {
	f := indexOf(t, "SCHEMA a TEXT", slices.Repeat([]map[string]string{{"a": "tea jam"}}, 1000))
	args := bytes.Fields([]byte("FT.SEARCH i tea"))
	q, err := NewQuery(f.def, args)
	require.NoError(t, err)
	s, err := NewSearch(f.def, args, q.Round(), func(key []byte) bool { return bytes.HasSuffix(key, []byte("7")) })
	require.NoError(t, err)
	assert.Equal(t, 100, f.run(s).result.counts[termCounts])
}
