package search

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"sort"
	"strings"
	"sync/atomic"
	"time"

	"duva/cache/json/jsondoc"
	"duva/cache/vector"
	"duva/resp"
)

// Definition is a parsed FT.CREATE command. It is immutable apart from the atomic used flag, so goroutines can share
// it.
type Definition struct {
	Name string

	command   string   // the original command, RESP-encoded
	prefixes  []string // at least one; the empty prefix covers all keys
	on        KeyType
	score     float64
	language  string
	options   []string // options that take no argument, for FT.INFO
	stopWords []string // in lower case; nil means defaultStopWords
	fields    []field

	stops         map[string]bool // the stop words in effect
	longestStop   int
	textsEnd      int // one past the index of the last indexed TEXT field
	noFrequencies bool

	idleLimit time.Duration
	used      atomic.Bool // see NoteUse
}

// KeyType is the type of a key's value. It distinguishes only the types that can be indexed.
type KeyType uint8

// The types of keys.
const (
	Other KeyType = iota // any other type, or a key that does not exist
	Hash
	JSON
)

type fieldType uint8

const (
	tagField fieldType = iota
	numericField
	textField
	vectorField
	geoField
)

var fieldTypeNames = [...]string{"TAG", "NUMERIC", "TEXT", "VECTOR", "GEO"}

func (t fieldType) String() string { return fieldTypeNames[t] }

// location identifies a value inside a hash or JSON document.
type location struct {
	identifier []byte        // a hash field name, or the source text of path
	path       *jsondoc.Path // nil for a hash
	fallback   *jsondoc.Path // used if path has no match; usually nil, see fallbackFor
}

// field is one attribute of a schema.
type field struct {
	location
	name  string // the name that queries use
	typ   fieldType
	flags []string // as given, for FT.INFO

	separator     string // tag separator: one byte, or empty
	caseSensitive bool
	unindexed     bool // NOINDEX: the field matches no condition, but can still be sorted by
	stemmed       bool
	weight        float64

	algorithm           string
	vector              vector.Spec
	links, construction int // M and EF_CONSTRUCTION, which only FT.INFO uses
	effort              int // EF_RUNTIME or SEARCH_WINDOW_SIZE
}

// defaultStopWords are the English words that Redis and Lucene ignore.
var defaultStopWords = strings.Fields(`a an and are as at be but by for if in into is it no not of on or such that the their then there
	these they this to was will with`)

// ParseDefinition parses a whole FT.CREATE command. It keeps no reference to args. The error is an [Error].
func ParseDefinition(args [][]byte) (*Definition, error) {
	size := 0
	for _, arg := range args {
		size += len(arg) + 1
	}
	if size > maxDefinitionBytes {
		return nil, Error(fmt.Sprintf("ERR the definition has %d bytes; the limit is %d", size, maxDefinitionBytes))
	}
	d := &Definition{command: string(resp.AppendCommand(nil, args...)), on: Hash, score: 1}
	a := &arguments{rest: args[min(1, len(args)):]}
	d.Name = a.text("FT.CREATE")
	for a.more() && !a.take("SCHEMA") {
		d.parseOption(a)
	}
	for a.more() {
		d.parseField(a)
	}
	if len(d.fields) == 0 {
		a.fail("the index has no fields: name them after SCHEMA")
	}
	if a.err != nil {
		return nil, a.err
	}
	if len(d.prefixes) == 0 {
		d.prefixes = []string{""}
	}
	d.listStopWords()
	return d, nil
}

func (d *Definition) listStopWords() {
	words := d.stopWords
	if words == nil {
		words = defaultStopWords
	}
	d.stops = make(map[string]bool, len(words))
	for _, word := range words {
		d.stops[word], d.longestStop = true, max(d.longestStop, len(word))
	}
}

// isEnglish reports whether a LANGUAGE argument, which may be empty, selects English. We have no other stemmer.
func isEnglish(language string) bool { return language == "" || language == "ENGLISH" }

// Equal reports whether two definitions come from the same command.
func (d *Definition) Equal(other *Definition) bool { return d.command == other.command }

// Covers reports whether key starts with one of the index's prefixes.
func (d *Definition) Covers(key []byte) bool {
	return slices.ContainsFunc(d.prefixes, func(prefix string) bool { return hasPrefix(key, prefix) })
}

// Coverage is the union of several definitions' prefixes. They are sorted, and none is a prefix of another.
type Coverage []string

// NewCoverage returns the combined coverage of the definitions.
func NewCoverage(all []*Definition) (c Coverage) {
	var prefixes []string
	for _, d := range all {
		prefixes = append(prefixes, d.prefixes...)
	}
	slices.Sort(prefixes)
	for _, prefix := range prefixes {
		if len(c) == 0 || !strings.HasPrefix(prefix, c[len(c)-1]) {
			c = append(c, prefix)
		}
	}
	return c
}

// Covers reports whether any of the definitions covers a key, in logarithmic time.
func (c Coverage) Covers(key []byte) bool {
	after := sort.Search(len(c), func(i int) bool { return c[i] > string(key) })
	return after > 0 && hasPrefix(key, c[after-1])
}

func hasPrefix(key []byte, prefix string) bool {
	return len(key) >= len(prefix) && string(key[:len(prefix)]) == prefix
}

// field returns the index of the named field, or -1.
func (d *Definition) field(name string) int {
	return slices.IndexFunc(d.fields, func(f field) bool { return f.name == name })
}

func (d *Definition) isStopWord(word []byte) bool {
	return len(word) <= d.longestStop && d.stops[string(word)]
}

func (d *Definition) parseOption(a *arguments) {
	switch option := a.keyword("FT.CREATE"); option {
	case "ON":
		switch on := a.keyword(option); on {
		case "HASH":
			d.on = Hash
		case "JSON":
			d.on = JSON
		default:
			a.fail("ON is " + quoted(on) + "; want HASH or JSON")
		}
	case "PREFIX":
		a.within(a.list(option, maxListed), func(a *arguments) { d.prefixes = append(d.prefixes, a.text(option)) })
	case "STOPWORDS":
		d.stopWords = []string{}
		for _, word := range a.list(option, maxListed) {
			d.stopWords = append(d.stopWords, string(appendLower(nil, word)))
		}
	case "SCORE":
		d.score = a.number(option)
	case "LANGUAGE":
		d.language = a.keyword(option)
	case "NOOFFSETS", "NOHL", "NOFIELDS", "NOFREQS", "MAXTEXTFIELDS":
		d.options = append(d.options, option)
		d.noFrequencies = d.noFrequencies || option == "NOFREQS"
	case "FILTER":
		a.unsupported(option, "select keys with PREFIX, and values in the query")
	case "TEMPORARY":
		d.idleLimit = min(time.Duration(a.integer(option, 1, math.MaxInt)), maxIdleSeconds) * time.Second
	case "SKIPINITIALSCAN":
		a.unsupported(option, "an index always covers all keys with its prefixes")
	case "SCORE_FIELD", "LANGUAGE_FIELD", "PAYLOAD_FIELD":
		a.unsupported(option, "all documents have the SCORE and the LANGUAGE of the index, and no payload")
	default:
		a.fail("unknown option " + quoted(option) + " of FT.CREATE; fields follow after SCHEMA")
	}
}

func (d *Definition) parseField(a *arguments) {
	f := field{name: a.text("SCHEMA"), weight: 1}
	f.location = d.locate(a, f.name)
	f.name = a.alias(f.name)
	switch typ := a.keyword("the field " + quoted(f.name)); typ {
	case "TAG":
		f.typ = tagField
		if d.on == Hash {
			f.separator = ","
		}
	case "NUMERIC":
		f.typ = numericField
	case "TEXT":
		f.typ = textField
	case "VECTOR":
		f.typ = vectorField
		f.parseVector(a)
	case "GEO":
		f.typ = geoField
	case "GEOSHAPE":
		a.unsupported("the type "+typ, "keep points in a GEO field")
	default:
		a.fail(fmt.Sprintf("the field %s has the type %s; want TAG, NUMERIC, TEXT, GEO or VECTOR",
			quoted(f.name), quoted(typ)))
	}
	for f.parseOption(a) {
	}
	f.caseSensitive, f.unindexed = f.has("CASESENSITIVE"), f.has("NOINDEX")
	f.stemmed = f.wantsStems() && isEnglish(d.language)
	if f.typ == textField && !f.unindexed {
		d.textsEnd = len(d.fields) + 1
	}
	switch {
	case d.field(f.name) >= 0:
		a.fail("Duplicate field in schema - " + f.name)
	case len(d.fields) == maxFields:
		a.fail(fmt.Sprintf("an index has at most %d fields", maxFields))
	}
	d.fields = append(d.fields, f)
}

// locate parses identifier as a hash field name or a JSON path, depending on the type of the index.
func (d *Definition) locate(a *arguments, identifier string) location {
	l := location{identifier: []byte(identifier)}
	if d.on == JSON {
		l.path = new(jsondoc.Path)
		if err := l.path.Parse(l.identifier); err != nil {
			a.fail(fmt.Sprintf("%s: %v", quoted(identifier), err))
		}
		l.fallback = fallbackFor(identifier)
	}
	return l
}

// fieldAt returns the first field that reads the given hash field or JSON path, or nil if there is none.
func (d *Definition) fieldAt(identifier string) *field {
	for i := range d.fields {
		if string(d.fields[i].identifier) == identifier {
			return &d.fields[i]
		}
	}
	return nil
}

// fallbackFor returns $.city for a path such as $city, and nil for any other path.
//
// In a Redis index, $city means $.city, whereas JSON.GET reads it as the member named "$city". Existing indexes may
// rely on that reading for members such as "$type", so the fallback applies only to documents that have no such member.
func fallbackFor(path string) *jsondoc.Path {
	steps, rooted := strings.CutPrefix(path, "$")
	if !rooted || !jsondoc.IsLegacyPath([]byte(path)) {
		return nil
	}
	steps = strings.TrimLeft(steps, " ")
	if jsondoc.IsLegacyPath([]byte("$" + steps)) {
		steps = "." + steps
	}
	fallback := new(jsondoc.Path)
	if fallback.Parse([]byte("$"+steps)) != nil {
		return nil
	}
	return fallback
}

func (f *field) has(flag string) bool { return slices.Contains(f.flags, flag) }

func (f *field) wantsStems() bool { return f.typ == textField && !f.unindexed && !f.has("NOSTEM") }

// fieldFlags lists, for each field type, the options that take no argument.
var fieldFlags = [...][]string{
	tagField:     {"SORTABLE", "UNF", "NOINDEX", "INDEXMISSING", "INDEXEMPTY", "WITHSUFFIXTRIE", "CASESENSITIVE"},
	numericField: {"SORTABLE", "UNF", "NOINDEX", "INDEXMISSING"},
	textField:    {"SORTABLE", "UNF", "NOINDEX", "INDEXMISSING", "INDEXEMPTY", "WITHSUFFIXTRIE", "NOSTEM"},
	vectorField:  {"INDEXMISSING"},
	geoField:     {"SORTABLE", "UNF", "NOINDEX", "INDEXMISSING"},
}

// parseOption reads one field option, and reports whether there was one.
func (f *field) parseOption(a *arguments) bool {
	switch {
	case f.typ == tagField && a.take("SEPARATOR"):
		if f.separator = a.text("SEPARATOR"); len(f.separator) != 1 {
			a.fail("SEPARATOR is " + quoted(f.separator) + "; want one ASCII character")
		}
		return true
	case f.typ == textField && a.take("WEIGHT"):
		f.weight = a.number("WEIGHT")
		return true
	case f.typ == textField && a.take("PHONETIC"):
		a.unsupported("PHONETIC", "words match by their spelling")
		return false
	}
	for _, flag := range fieldFlags[f.typ] {
		if a.take(flag) {
			if !f.has(flag) {
				f.flags = append(f.flags, flag)
			}
			return true
		}
	}
	return false
}

// vamana is Redis's other graph algorithm. Like HNSW, it selects approximate search.
const vamana = "SVS-VAMANA"

// compressions lists Redis's vector compression modes. We accept them, but never compress vectors.
var compressions = []string{"LVQ4", "LVQ8", "LVQ4X4", "LVQ4X8", "LEANVEC4X8", "LEANVEC8X8", "NO_COMPRESSION"}

// parseVamanaOption reads the value of an SVS-VAMANA option, and reports whether option is one. Most of them only tune
// Redis's graph and are ignored.
func (f *field) parseVamanaOption(a *arguments, option string) bool {
	switch option {
	case "SEARCH_WINDOW_SIZE":
		f.effort = a.integer(option, 1, math.MaxInt32)
	case "GRAPH_MAX_DEGREE", "CONSTRUCTION_WINDOW_SIZE", "TRAINING_THRESHOLD", "REDUCE":
		a.integer(option, 0, math.MaxInt32)
	case "COMPRESSION":
		if !slices.Contains(compressions, a.keyword(option)) {
			a.fail("COMPRESSION must be one of " + strings.Join(compressions, ", "))
		}
	default:
		return false
	}
	return true
}

func (f *field) parseVector(a *arguments) {
	f.algorithm = a.keyword("VECTOR")
	switch f.algorithm {
	case "FLAT", vamana:
	case "HNSW":
		f.links, f.construction = 16, 200
	default:
		a.unsupported("the algorithm "+quoted(f.algorithm), "use FLAT or HNSW")
	}
	var typed, measured bool
	a.within(a.list("VECTOR", maxListed), func(a *arguments) {
		switch option := a.keyword("VECTOR"); option {
		case "TYPE":
			if f.vector.Type, typed = vector.ParseType(a.text(option)); !typed {
				a.fail("TYPE must be FLOAT32, FLOAT64, FLOAT16, BFLOAT16, INT8 or UINT8")
			}
		case "DISTANCE_METRIC":
			if f.vector.Metric, measured = vector.ParseMetric(a.text(option)); !measured {
				a.fail("DISTANCE_METRIC must be COSINE, L2 or IP")
			}
		case "DIM":
			f.vector.Dim = a.integer(option, 1, maxDim)
		case "M":
			f.links = a.integer(option, 1, math.MaxInt32)
		case "EF_CONSTRUCTION":
			f.construction = a.integer(option, 1, math.MaxInt32)
		case "EF_RUNTIME":
			f.effort = a.integer(option, 1, math.MaxInt32)
		case "INITIAL_CAP", "BLOCK_SIZE", "EPSILON":
			a.number(option)
		default:
			if f.algorithm != vamana || !f.parseVamanaOption(a, option) {
				a.fail("unknown option " + quoted(option) + " of a vector field")
			}
		}
	})
	if !typed || !measured || f.vector.Dim == 0 {
		a.fail("the vector field " + quoted(f.name) + " needs TYPE, DIM and DISTANCE_METRIC")
	}
}

// foldsCase reports whether FT.SEARCH sorts the field's values in lower case. For FT.AGGREGATE, see the fold type.
func (f *field) foldsCase() bool {
	return f.typ != numericField && f.has("SORTABLE") && !f.has("UNF") && !f.caseSensitive
}

// sortText returns the sort key for a TAG or TEXT value. As in Redis, only a SORTABLE field can sort
// case-insensitively; see foldsCase.
func (f *field) sortText(value []byte) []byte {
	if f.foldsCase() {
		return appendLower(nil, value)
	}
	return bytes.Clone(value)
}
