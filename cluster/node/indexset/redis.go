package indexset

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"duva/cluster/internal/sliceutil"
	"duva/persist/rdb"
)

// Redis stores the definitions of its indexes as the auxiliary data of the module type rdb.SearchModule.
//
// Source: RediSearch's src/spec.c (IndexSpec_RdbSave), rules.c, vector_index.c, stopwords.c and synonym_map.c.

// These are the versions of the encoding that added something.
const (
	oldestVersion     = 17 // RediSearch 2.0
	pathsVersion      = 18
	blobSizeVersion   = 20
	multiValueVersion = 21
	coordinateVersion = 23
	indexAllVersion   = 24
	vamanaVersion     = 25 // it also dropped the initial capacity and the block size
	rerankVersion     = 27
	newestVersion     = rerankVersion
)

// FromRedis returns the indexes in a KindModule event, and describes the data in it that this server cannot keep.
func FromRedis(e *rdb.Event) (indexes []*Definition, losses []*rdb.Loss) {
	lose := func(format string, args ...any) { losses = append(losses, e.Lose(fmt.Sprintf(format, args...))) }
	if e.Module == nil {
		lose("the data of the module %s, which Duva does not have", e.Key)
		return nil, losses
	}
	in := &redisReader{version: e.Module.Version, rest: e.Module.Fields}
	for n := in.count(); n > 0; n-- {
		create, synonyms := in.index()
		if in.failed {
			break
		}
		d, err := Define(sliceutil.Bytes(create...))
		if err != nil {
			lose("the search index %.100q (%s)", create[1], strings.TrimPrefix(err.Error(), "ERR "))
			continue
		}
		if indexes = append(indexes, d); synonyms {
			lose("the synonyms of the search index %.100q", create[1])
		}
	}
	known := oldestVersion <= in.version && in.version <= newestVersion
	if in.failed || len(in.rest) > 0 || !known && len(e.Module.Fields) > 1 {
		return nil, []*rdb.Loss{e.Lose(fmt.Sprintf("search indexes in an unknown encoding (version %d), which IMPORT "+
			"can copy from a running Redis", in.version))}
	}
	return indexes, losses
}

// redisReader decodes module fields. After a field of an unexpected form, it returns only zero values.
type redisReader struct {
	version int
	rest    []rdb.ModuleField
	failed  bool
}

func (r *redisReader) next(form rdb.ModuleForm) (f rdb.ModuleField) {
	if r.failed = r.failed || len(r.rest) == 0 || r.rest[0].Form != form; !r.failed {
		f, r.rest = r.rest[0], r.rest[1:]
	}
	return f
}

func (r *redisReader) number() uint64 { return r.next(rdb.ModuleUint).Number }

func (r *redisReader) skip(numbers int) {
	for range numbers {
		r.number()
	}
}

// skipSince skips a number that the given version added.
func (r *redisReader) skipSince(version int) {
	if r.version >= version {
		r.number()
	}
}

// count reads the length of a list.
func (r *redisReader) count() int {
	n := r.number()
	if r.failed = r.failed || n > uint64(len(r.rest)); r.failed {
		return 0
	}
	return int(n)
}

func (r *redisReader) double() string {
	return strconv.FormatFloat(math.Float64frombits(r.next(rdb.ModuleDouble).Number), 'g', -1, 64)
}

// text reads a string, and removes the zero byte that ends most of them.
func (r *redisReader) text() string {
	return strings.TrimSuffix(string(r.next(rdb.ModuleString).Bytes), "\x00")
}

func (r *redisReader) optionalText() string {
	if r.number() == 0 {
		return ""
	}
	return r.text()
}

func (r *redisReader) texts() (all []string) {
	for range r.count() {
		all = append(all, r.text())
	}
	return all
}

// choice reads a member of an enumeration. An unknown one becomes its number, which FT.CREATE rejects by name.
func (r *redisReader) choice(names ...string) string {
	n := r.number()
	if n < uint64(len(names)) {
		return names[n]
	}
	return strconv.FormatUint(n, 10)
}

// flag is a bit that stands for an option of FT.CREATE.
type flag struct {
	bit  uint64
	word string
}

func appendFlags(words []string, bits uint64, flags ...flag) []string {
	for _, f := range flags {
		if bits&f.bit != 0 {
			words = append(words, f.word)
		}
	}
	return words
}

func counted(option string, list []string) []string {
	return append([]string{option, strconv.Itoa(len(list))}, list...)
}

// index reads one index, and returns its FT.CREATE command. That keeps the options that this server does not support,
// because an error is better than an index that matches different keys.
func (r *redisReader) index() (create []string, synonyms bool) {
	const hasStopWords, hasSynonyms, isTemporary = 0x8, 0x100, 0x200
	name, flags := r.text(), r.number()
	schema := []string{"SCHEMA"}
	for range r.count() {
		schema = append(schema, r.field()...)
	}
	options := appendFlags(r.rule(), ^flags, flag{0x1, "NOOFFSETS"}, flag{0x2, "NOFIELDS"}, flag{0x10, "NOFREQS"},
		flag{0x40, "NOHL"})
	if flags&hasStopWords != 0 {
		options = append(options, counted("STOPWORDS", r.texts())...)
	}
	if flags&hasSynonyms != 0 {
		for range r.count() {
			r.text()  // a word
			r.texts() // its groups
		}
	}
	if millis := r.number(); flags&isTemporary != 0 {
		options = append(options, "TEMPORARY", strconv.FormatUint(max(1, millis/1000), 10))
	}
	create = []string{"FT.CREATE", name}
	if aliases := r.texts(); len(aliases) > 0 {
		create = append(create, counted("ALIASES", aliases)...)
	}
	return slices.Concat(create, options, schema), flags&hasSynonyms != 0
}

// languages has the order of RSLanguage in RediSearch's src/language.h.
var languages = strings.Fields(`english arabic basque catalan chinese danish dutch finnish french german greek hindi
	hungarian italian indonesian irish lithuanian nepali norwegian portuguese romanian russian spanish swedish tamil
	turkish armenian serbian yiddish`)

// rule reads the options that say which keys an index covers, and how.
func (r *redisReader) rule() (words []string) {
	words = append([]string{"ON", r.text()}, counted("PREFIX", r.texts())...)
	add := func(option, value, usual string) {
		if cmp.Or(value, usual) != usual {
			words = append(words, option, value)
		}
	}
	add("FILTER", r.optionalText(), "")
	add("LANGUAGE_FIELD", r.optionalText(), "__language")
	add("SCORE_FIELD", r.optionalText(), "__score")
	add("PAYLOAD_FIELD", r.optionalText(), "__payload")
	add("SCORE", r.double(), "1")
	add("LANGUAGE", r.choice(languages...), "english")
	r.skipSince(indexAllVersion)
	return words
}

// field reads one field of a schema.
func (r *redisReader) field() (words []string) {
	const text, numeric, geo, tag, vector, shape = 1, 2, 4, 8, 16, 32
	words = []string{r.text()}
	if r.version >= pathsVersion {
		if path := r.optionalText(); path != "" {
			words = []string{path, "AS", words[0]}
		}
	}
	typ, options := r.number(), r.number()
	r.skip(1) // the position among the sortable fields
	switch typ {
	case text:
		r.skip(1) // the position among the text fields
		words = appendFlags(append(words, "TEXT", "WEIGHT", r.double()), options, flag{0x2, "NOSTEM"},
			flag{0x8, "PHONETIC"})
	case numeric:
		words = append(words, "NUMERIC")
	case geo:
		words = append(words, "GEO")
	case tag:
		words = appendFlags(append(words, "TAG"), r.number(), flag{0x1, "CASESENSITIVE"})
		if separator := r.text(); separator != "" {
			words = append(words, "SEPARATOR", separator)
		}
	case vector:
		words = append(append(words, "VECTOR"), r.vector()...)
	case shape:
		words = append(words, "GEOSHAPE")
		r.skipSince(coordinateVersion)
	default:
		r.failed = true
	}
	return appendFlags(words, options, flag{0x40, "WITHSUFFIXTRIE"}, flag{0x100, "INDEXEMPTY"},
		flag{0x200, "INDEXMISSING"}, flag{0x1, "SORTABLE"}, flag{0x20, "UNF"}, flag{0x4, "NOINDEX"})
}

// vector reads the algorithm and the parameters of a vector field. It drops those that only tune Redis's graphs.
func (r *redisReader) vector() []string {
	const tiered, defaultEffort = "tiered", 10
	algorithms := []string{"FLAT", "HNSW", tiered, "SVS-VAMANA"}
	r.skipSince(blobSizeVersion)
	algorithm := r.choice(algorithms...)
	if algorithm == tiered {
		algorithm = r.choice(algorithms...)
		r.skip(1) // a threshold for background jobs
	}
	words := []string{
		"TYPE", r.choice("FLOAT32", "FLOAT64", "BFLOAT16", "FLOAT16", "INT8", "UINT8"),
		"DIM", r.choice(),
		"DISTANCE_METRIC", r.choice("L2", "IP", "COSINE"),
	}
	r.skipSince(multiValueVersion)
	effort := func(option string) {
		if n := r.number(); n > defaultEffort {
			words = append(words, option, strconv.FormatUint(n, 10))
		}
	}
	switch old := r.version < vamanaVersion; {
	case algorithm == "FLAT" && old:
		r.skip(2)
	case algorithm == "FLAT":
	case algorithm == "HNSW" && old:
		r.skip(3)
		effort("EF_RUNTIME")
	case algorithm == "HNSW":
		r.skip(2)
		effort("EF_RUNTIME")
		r.double() // EPSILON
		r.skipSince(rerankVersion)
	case algorithm == "SVS-VAMANA":
		r.skip(4)
		effort("SEARCH_WINDOW_SIZE")
		r.double() // EPSILON
	default:
		r.failed = true
	}
	return counted(algorithm, words)
}
