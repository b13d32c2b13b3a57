package search

import (
	"bytes"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// The scripts in cache/testdata/search show the replies, and the tests of package cache compare searches with scans of a keyspace.

// hashes is a Source without deadlines.
type hashes struct {
	all  map[string]map[string]string
	open map[string]string
}

// Open gives all keys of one length the same hash.
func (h *hashes) Open(key []byte) Value {
	v := Value{KeyHash: uint64(len(key))}
	if h.open = h.all[string(key)]; h.open != nil {
		v.Type = Hash
	}
	return v
}

func (h *hashes) Field(name []byte) ([]byte, int64, bool) {
	value, ok := h.open[string(name)]
	return []byte(value), 0, ok
}

func (h *hashes) EachField(visit func(name, value []byte) bool) {
	for _, name := range slices.Sorted(maps.Keys(h.open)) {
		if !visit([]byte(name), []byte(h.open[name])) {
			return
		}
	}
}

func (h *hashes) Touch() {}

func (h *hashes) Expect([][]byte) {}

func (h *hashes) ExpectWhole([][]byte) {}

const (
	testSchema = "FT.CREATE i SCHEMA t TAG n NUMERIC w TEXT x TEXT SORTABLE v VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2 g GEO"
	testParams = " PARAMS 6 p ab k 2 word cat DIALECT 2"
)

type fixture struct {
	def    *Definition
	index  *Index
	reader Reader
	source hashes
}

func newFixture(t testing.TB) *fixture {
	def, err := ParseDefinition(bytes.Fields([]byte(testSchema)))
	require.NoError(t, err)
	f := &fixture{def: def, index: NewIndex(def), source: hashes{all: map[string]map[string]string{}}}
	f.reader.Source = &f.source
	f.set("a", map[string]string{"t": "red, dark blue", "n": "1", "w": "The black cat", "v": "aa", "g": "10,59"})
	f.set("b", map[string]string{"t": "", "n": "-2.5", "w": "", "x": `a\-b`, "v": "az"})
	f.set("c", map[string]string{"other": "field"})
	return f
}

func (f *fixture) set(key string, fields map[string]string) {
	f.source.all[key] = fields
	f.index.Update(&f.reader, []byte(key))
}

func (f *fixture) begin(query, options string) (*Search, error) {
	return f.search(append([][]byte{[]byte("FT.SEARCH"), []byte("i"), []byte(query)}, bytes.Fields([]byte(options))...))
}

// search returns the last round of a command with one request, after its survey if it has one.
func (f *fixture) search(args [][]byte) (*Search, error) {
	q, err := NewQuery(f.def, args)
	if err != nil {
		return nil, err
	}
	s, err := NewSearch(f.def, args, q.Round(), nil)
	if err != nil || !s.q.surveyed {
		return s, err
	}
	q.Merge(f.run(s).Partial())
	q.Next()
	return NewSearch(f.def, args, q.Round(), nil)
}

func (f *fixture) run(s *Search) *Search {
	for s.Resume(); !s.Step(f.index, &f.reader, 1); s.Resume() {
	}
	return s
}

// replyOf returns the reply of a search, which must be one whole value.
func replyOf(t testing.TB, s *Search, proto int8) resp.Value {
	r := resp.Reply{Proto: proto}
	s.Reply(&r)
	encoded := r.AppendTo(nil)
	v, n, err := resp.Decode(encoded)
	require.NoError(t, err)
	require.Equal(t, len(encoded), n)
	return v
}

func TestLimitsOfAQuery(t *testing.T) {
	f := newFixture(t)
	for _, tt := range []struct{ query, options, want string }{
		{strings.Repeat("(", maxDepth) + "cat" + strings.Repeat(")", maxDepth), "", "at most 64 levels"},
		{strings.Repeat("-", 100_000) + "cat", "", "at most 64 levels"},
		{strings.Repeat("@w:", 1000) + "cat", "", "at most 64 levels"},
		{strings.Repeat("x", maxQueryBytes+1), "", "the limit is 262144"},
		{"@t:{" + strings.Repeat("a|", maxTerms) + "a}", "", "at most 16384 terms"},
		{`"` + strings.Repeat("a ", maxTerms) + `"`, "", "at most 16384 terms"},
		{strings.Repeat("$long ", 300), "PARAMS 2 long " + strings.Repeat("x", 1000), "with its parameters"},
		{strings.Repeat("@v:[VECTOR_RANGE 1 $p] ", maxVectors+1), testParams, "at most 16 vectors"},
		{"*=>[KNN 100001 @v $p]", testParams, "from 0 to 100000"},
		{"*", strings.Repeat(" FILTER n 1 2", maxDepth+1), "at most 64 times"},
	} {
		_, err := f.begin(tt.query, tt.options)
		assert.ErrorContains(t, err, tt.want, "%.40s", tt.query)
	}
}

func TestAPageBeyondTheLimitIsAnErrorOnlyIfItHasMatches(t *testing.T) {
	f := newFixture(t)
	for _, tt := range []struct {
		total   int
		limit   string
		refused bool
	}{{maxHits, "0 1000000", false}, {maxHits + 1, "0 1000000", true}, {maxHits + 1, "100000 1", true}, {maxHits + 1, "99999 1", false},
		{maxHits + 1, "200000 10", false}, {maxHits + 1, "200000 0", false}} {
		s, err := f.begin("*", "LIMIT "+tt.limit)
		require.NoError(t, err)
		s.add(&result{total: tt.total})
		assert.Equal(t, tt.refused, replyOf(t, s, 2).Err() == string(errTooMany), "%+v", tt)
	}
}

func TestAResultBeyondTheLimitIsAnError(t *testing.T) {
	s, err := newFixture(t).begin("*", "LIMIT 0 1000")
	require.NoError(t, err)
	content := make([]byte, maxResultBytes/256)
	for i := range 256 {
		require.Empty(t, s.result.err)
		s.add(&result{hits: []hit{{key: []byte(strconv.Itoa(i)), content: content}}})
	}
	assert.Equal(t, string(errTooLarge), replyOf(t, s, 2).Err())
}

func TestOneDocumentCannotTakeLong(t *testing.T) {
	f := newFixture(t)
	f.set("large", map[string]string{"w": strings.Repeat("x", maxRecordBytes+1)})
	assert.Equal(t, failure{"large", `field "w": the indexed values of the key have more than 8 MiB`}, f.index.failure)

	f.set("large", map[string]string{"t": strings.Repeat("x", 200_000)})
	s, err := f.begin("@t:{"+strings.Repeat("*y|", 16_000)+"z}", "")
	require.NoError(t, err)
	assert.Equal(t, string(errTooCostly), replyOf(t, f.run(s), 2).Err())
}

func TestCoverageAgreesWithItsDefinitions(t *testing.T) {
	all := []*Definition{{prefixes: []string{"ab", "b:"}}, {prefixes: []string{"a"}}, {prefixes: []string{"b:x", "cc", "cd"}}}
	for n := range len(all) + 1 {
		c := NewCoverage(all[:n])
		for _, key := range []string{"", "a", "aa", "ab1", "ac", "b", "b:", "b:y", "c", "cc1", "cd", "ce"} {
			want := slices.ContainsFunc(all[:n], func(d *Definition) bool { return d.Covers([]byte(key)) })
			assert.Equal(t, want, c.Covers([]byte(key)), "%q in %q", key, c)
		}
	}
}

func TestEachTruncatedPartialResultIsAnError(t *testing.T) {
	f := newFixture(t)
	s, _ := f.begin("*", "SORTBY w")
	partial := f.run(s).Partial()
	for n := range partial {
		merged, _ := f.begin("*", "SORTBY w")
		merged.Merge(partial[:n])
		assert.Equal(t, string(errDamaged), replyOf(t, merged, 2).Err(), "%d bytes", n)
	}
}

// FuzzSearch checks that a search finds the documents that satisfy its query, whichever candidates it chooses, and that its result
// survives the network.
func FuzzSearch(f *testing.F) {
	for _, query := range []string{"*", "ca*", `"black cat" | -@t:{red | dark\ b*}`, "@n:[(-3 $k] @n!=1", `@w|x:(ca* | *at | a\-b | $word)=>{$weight: 2}`,
		"(ismissing(@x))=>[KNN $k @v $p EF_RUNTIME 20 AS d]", "@v:[VECTOR_RANGE 5 $p]=>{$YIELD_DISTANCE_AS: d}", `@t:{""} @w:""`} {
		f.Add(query, testParams)
		f.Add(query, "RETURN 4 d n AS m SORTBY x DESC LIMIT 1 2 WITHSCORES INKEYS 1 a FILTER n (0 inf INFIELDS 1 w"+testParams)
	}
	fx := newFixture(f)
	f.Fuzz(func(t *testing.T, query, options string) {
		s, err := fx.begin(query, options)
		if err != nil {
			require.ErrorAs(t, err, new(Error))
			return
		}
		merged, _ := fx.begin(query, options)
		merged.Merge(fx.run(s).Partial())
		require.Equal(t, replyOf(t, s, 2), replyOf(t, merged, 2))
		replyOf(t, s, 3)
		if s.q.knn == none {
			s.begin(fx.index)
			matches := slices.DeleteFunc([]uint32{0, 1, 2}, func(doc uint32) bool {
				_, ok := s.accepts(doc)
				return !ok
			})
			require.Equal(t, len(matches), s.result.total)
		}
	})
}

// FuzzDefinition checks that each definition that is accepted can index any value, and forget it.
func FuzzDefinition(f *testing.F) {
	f.Add(testSchema, "Some, text\\")
	f.Add("FT.CREATE i ON JSON PREFIX 1 k STOPWORDS 1 a SCHEMA $.a[*] AS a TAG SEPARATOR | CASESENSITIVE", "")
	f.Add("FT.CREATE i SCORE 0.5 SCHEMA v VECTOR HNSW 8 TYPE UINT8 DIM 2 DISTANCE_METRIC IP M 4 v AS n NUMERIC NOINDEX", "12")
	f.Fuzz(func(t *testing.T, command, value string) {
		def, err := ParseDefinition(bytes.Fields([]byte(command)))
		if err != nil {
			require.ErrorAs(t, err, new(Error))
			return
		}
		fx := &fixture{def: def, index: NewIndex(def), source: hashes{all: map[string]map[string]string{}}}
		fx.reader.Source = &fx.source
		fields := map[string]string{}
		for _, field := range def.fields {
			fields[string(field.identifier)] = value
		}
		fx.set("k", fields)
		info, err := fx.search([][]byte{[]byte("FT.INFO")})
		require.NoError(t, err)
		replyOf(t, fx.run(info), 2)
		replyOf(t, info, 3)
		fx.set("k", nil)
		require.Zero(t, fx.index.count+fx.index.failed+fx.index.recordBytes+fx.index.length)
		require.False(t, slices.ContainsFunc(fx.index.postings, func(t tree) bool { return t.bytes != 0 }))
	})
}

func FuzzMerge(f *testing.F) {
	fx := newFixture(f)
	s, _ := fx.begin("*", "SORTBY w")
	whole := fx.run(s).Partial()
	for i := range whole {
		f.Add(slices.Concat(whole[:i], []byte{whole[i] + 1}, whole[i+1:]))
	}
	f.Fuzz(func(t *testing.T, partial []byte) {
		merged, _ := fx.begin("*", "SORTBY w LIMIT 0 4")
		fx.run(merged).Merge(partial)
		replyOf(t, merged, 2)
		replyOf(t, merged, 3)
	})
}
