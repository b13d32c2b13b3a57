package indexset

import (
	"bytes"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/rdb"
)

func commandsOf(t *testing.T, e *rdb.Event) (commands []string) {
	indexes, losses := FromRedis(e)
	require.Empty(t, losses)
	for _, d := range indexes {
		args, err := Command([]byte(d.Text))
		require.NoError(t, err)
		commands = append(commands, string(bytes.Join(args, []byte(" "))))
	}
	return commands
}

func TestTheDefinitionsOfARealRedisAreDecoded(t *testing.T) {
	file, err := os.ReadFile("../../../testdata/dumps/search/indexes.rdb")
	require.NoError(t, err)
	var e rdb.Event
	for in := rdb.NewReader(bytes.NewReader(file), rdb.Options{}); e.Kind != rdb.KindModule; {
		e, err = in.Next()
		require.NoError(t, err)
	}
	assert.ElementsMatch(t, []string{
		"FT.CREATE books ALIASES 1 library ON HASH PREFIX 2 book: novel: SCORE 0.5 LANGUAGE german NOFREQS NOHL " +
			"STOPWORDS 2 der die SCHEMA title TEXT WEIGHT 2.5 NOSTEM WITHSUFFIXTRIE SORTABLE UNF " +
			"genre AS kind TAG CASESENSITIVE SEPARATOR ; INDEXEMPTY INDEXMISSING year NUMERIC SORTABLE UNF NOINDEX " +
			"place GEO cover VECTOR FLAT 6 TYPE FLOAT64 DIM 4 DISTANCE_METRIC IP",
		"FT.CREATE orders ON JSON PREFIX 1 order: TEMPORARY 86400 SCHEMA $.sku AS sku TAG $.note AS note TEXT WEIGHT 1 " +
			"$.v AS v VECTOR HNSW 8 TYPE FLOAT16 DIM 8 DISTANCE_METRIC COSINE EF_RUNTIME 33",
	}, commandsOf(t, &e))

	whole := e.Module.Fields
	for i := range whole {
		e.Module.Fields = slices.Delete(slices.Clone(whole), i, i+1)
		indexes, losses := FromRedis(&e)
		assert.Empty(t, indexes, "without field %d", i)
		assert.Len(t, losses, 1, "without field %d", i)
	}
}

// searchData returns module data that consists of integers, numbers with a dot, and strings.
func searchData(version int, words string) *rdb.Event {
	m := &rdb.Module{Name: rdb.SearchModule, Version: version}
	for word := range strings.FieldsSeq(words) {
		field := rdb.ModuleField{Form: rdb.ModuleString, Bytes: []byte(word + "\x00")}
		if n, err := strconv.ParseUint(word, 10, 64); err == nil {
			field = rdb.ModuleField{Form: rdb.ModuleUint, Number: n}
		} else if f, err := strconv.ParseFloat(word, 64); err == nil {
			field = rdb.ModuleField{Form: rdb.ModuleDouble, Number: math.Float64bits(f)}
		}
		m.Fields = append(m.Fields, field)
	}
	return &rdb.Event{Kind: rdb.KindModule, Module: m}
}

// This data follows the source of RediSearch.
func TestOtherVersionsOfTheEncodingAreDecoded(t *testing.T) {
	const rule = " HASH 1 p: 0 0 1 __score 0 1.0 0 "
	const flat, hnsw = "FLAT 6 TYPE FLOAT32 DIM 4 DISTANCE_METRIC L2", "HNSW 6 TYPE FLOAT32 DIM 4 DISTANCE_METRIC L2"
	for _, tt := range []struct {
		version    int
		data, want string
	}{
		{17, "f 2 0 0" + rule, "NUMERIC"},
		{20, "f 0 16 0 0 16 1 0 4 0 1024 16 200 10" + rule, "VECTOR " + hnsw},
		{24, "f 0 16 0 0 16 0 0 4 0 0 1024 1024" + rule + "0", "VECTOR " + flat},
		{25, "f 0 16 0 0 16 0 0 4 0 0" + rule + "0", "VECTOR " + flat},
		{25, "f 0 16 0 0 16 2 1 0 0 4 0 0 16 200 10 0.01" + rule + "0", "VECTOR " + hnsw},
		{27, "f 0 16 0 0 16 2 1 0 0 4 0 0 16 200 10 0.01 1" + rule + "0", "VECTOR " + hnsw},
		{27, "f 0 16 0 0 16 2 3 1024 0 4 0 0 0 32 200 0 50 0.01" + rule + "0",
			"VECTOR SVS-VAMANA 8 TYPE FLOAT32 DIM 4 DISTANCE_METRIC L2 SEARCH_WINDOW_SIZE 50"},
	} {
		assert.Equal(t, []string{"FT.CREATE i ON HASH PREFIX 1 p: SCHEMA f " + tt.want},
			commandsOf(t, searchData(tt.version, "1 i 83 1 "+tt.data+" 0 0")), tt.version)
	}
	assert.Empty(t, commandsOf(t, searchData(99, "0")), "no version loses anything without indexes")
	_, losses := FromRedis(searchData(99, "1 i 83 1 f 0 2 0 0"+rule+"0 0 0"))
	assert.Len(t, losses, 1)
}
