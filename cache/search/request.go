package search

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strings"
)

// request describes one search that a command runs on every shard.
type request struct {
	def     *Definition
	info    bool // the command is FT.INFO, which counts all documents
	revised bool // release 0.3.0 might answer differently; see Round

	timeout  int  // TIMEOUT in milliseconds, or none
	profiled bool // the command is FT.PROFILE

	root    *node
	terms   int
	vectors []*vectorClause
	knn     int // index in vectors, or none
	k       int

	offset, limit int
	sortField     int // index of a field, or none
	sortDistance  int // index in vectors, or none
	descending    bool

	columns     []column
	noContent   bool
	withScores  bool
	dialect     int
	tabular     bool // a hit's content consists of cells; see rows.go
	streams     bool // every match becomes a row
	fromRecords bool // cells may be read from records; see table.groupsRecords
	loadsHash   bool // there is a LOAD * on hashes, so numbers keep their stored form
	listsTags   bool // the command is FT.TAGVALS

	scorer       scorer
	scored       []term
	ranked       bool // hits are ordered by score
	surveyed     bool // scoring needs statistics from all shards; see survey.go
	unranked     bool // hits must not be ordered by score
	unscoredTags bool

	// The remaining fields are used only during parsing.
	parameters     map[string][]byte
	textFields     []int // fields searched for words that specify no field
	keepsStopWords bool
	verbatim       bool
	language       string
	scorerName     string
}

const none = -1

// column describes one value to load into each hit's content.
type column struct {
	name     []byte
	distance int  // index in request.vectors, or none
	whole    bool // all fields of a hash
	key      bool // the key name
	location
	declared *field // the schema field that the column refers to, by name or by location; nil if there is none

	numeric, tag bool // the column is a NUMERIC or a TAG field of the schema
	field        int  // index in the schema, if numeric or tag is set
	allMatches   bool // load all matches of the path, not just the first
}

// formatsNumbers reports whether Reader.formatWhole applies to the column. In a TAG or TEXT field, a number keeps the
// form under which it is indexed.
func (c *column) formatsNumbers() bool { return c.declared == nil || c.declared.typ == numericField }

// options holds the FT.SEARCH options that are applied after the query is parsed. The query itself can be parsed only
// once the other options are known.
type options struct {
	returned [][]byte
	sortBy   *string
	filters  []*node
}

func newRequest(d *Definition) *request {
	q := &request{
		def: d, root: &node{op: opAll}, knn: none, sortField: none, sortDistance: none,
		limit: 10, dialect: 1, timeout: none, scorerName: scorerNames[bm25],
	}
	for i := range d.fields {
		if d.fields[i].typ == textField {
			q.textFields = append(q.textFields, i)
		}
	}
	return q
}

// parseQuery parses the query string. All options must have been read first.
func (q *request) parseQuery(a *arguments, text []byte) {
	if len(text) > maxQueryBytes {
		a.fail(fmt.Sprintf("the query has %d bytes; the limit is %d", len(text), maxQueryBytes))
	}
	if a.err == nil {
		p := parser{q: q, text: text, bytes: len(text)}
		q.root = p.query()
		q.terms = p.terms
		a.adopt(p.err)
	}
}

// parseSearch parses FT.SEARCH.
func (q *request) parseSearch(a *arguments) {
	text := a.value("FT.SEARCH")
	var o options
	for a.more() {
		q.parseOption(a, &o)
	}
	q.parseQuery(a, text)
	if len(o.filters) > 0 {
		q.root = &node{op: opAnd, operands: append(o.filters, q.root)}
	}
	q.terms += len(o.filters)
	if o.sortBy != nil {
		q.sortBy(a, *o.sortBy)
	}
	q.chooseColumns(a, o.returned)
}

func (q *request) parseOption(a *arguments, o *options) {
	switch option := a.keyword("FT.SEARCH"); option {
	case "NOCONTENT":
		q.noContent = true
	case "WITHSCORES":
		q.withScores = true
	case "LIMIT":
		q.offset, q.limit = a.page()
	case "RETURN":
		o.returned = a.list(option, maxListed)
		q.noContent = q.noContent || len(o.returned) == 0
	case "SORTBY":
		name := strings.TrimPrefix(a.text(option), "@")
		o.sortBy, q.descending = &name, !a.take("ASC") && a.take("DESC")
	case "INFIELDS":
		q.textFields = nil
		a.within(a.list(option, maxListed), func(a *arguments) {
			q.textFields = append(q.textFields, q.fieldOf(a, option, textField))
		})
	case "INKEYS":
		o.filter(a, parseKeys(a))
	case "FILTER":
		o.filter(a, &node{op: opRange, field: q.fieldOf(a, option, numericField),
			first: parseBound(a, 1), last: parseBound(a, -1)})
	case "GEOFILTER":
		o.filter(a, q.parseGeoFilter(a))
	default:
		if !q.parseCommonOption(a, option) {
			a.fail("Unknown argument " + quoted(option) + " of FT.SEARCH")
		}
	}
}

// parseCommonOption reads the arguments of an option that all query commands share, and reports whether option is one
// of them.
func (q *request) parseCommonOption(a *arguments, option string) bool {
	switch option {
	case "NOSTOPWORDS":
		q.keepsStopWords = true
	case "DIALECT":
		q.dialect = a.integer(option, 1, 4)
	case "PARAMS":
		q.parameters = map[string][]byte{}
		a.within(a.list(option, maxListed), func(a *arguments) {
			name := a.text(option)
			q.parameters[name] = a.value("the parameter " + quoted(name))
		})
	case "VERBATIM":
		q.verbatim = true
	case "SCORER":
		q.scorerName = a.keyword(option)
	case "LANGUAGE":
		q.language = a.keyword(option)
	case "WITHCOUNT", "WITHOUTCOUNT": // the total is always exact
	case "TIMEOUT":
		q.timeout = a.integer(option, 0, math.MaxInt)
	case "SLOP", "INORDER", "EXPANDER":
		a.unsupported(option, "a phrase is written in quotes, and VERBATIM turns stemming off")
	case "HIGHLIGHT", "SUMMARIZE", "EXPLAINSCORE", "PAYLOAD", "WITHPAYLOADS", "WITHSORTKEYS":
		a.unsupported(option, "RETURN gives the values of fields as they are")
	default:
		return false
	}
	return true
}

func (o *options) filter(a *arguments, n *node) {
	o.filters = append(o.filters, n)
	if len(o.filters) > maxDepth {
		a.fail(fmt.Sprintf("a search has FILTER and INKEYS at most %d times", maxDepth))
	}
}

// fieldOf reads the name of a field, which must have type typ, and returns the field's index.
func (q *request) fieldOf(a *arguments, option string, typ fieldType) int {
	name := a.text(option)
	i := q.def.field(name)
	if i < 0 || q.def.fields[i].typ != typ {
		a.fail(fmt.Sprintf("%s names %s, which is no %v field of the index", option, quoted(name), typ))
	}
	return i
}

func parseKeys(a *arguments) *node {
	n, size := &node{op: opKeys}, 0
	for _, key := range a.list("INKEYS", maxTerms) {
		size += len(key)
		if size > 4*maxQueryBytes {
			a.fail(fmt.Sprintf("the keys of INKEYS have more than %d bytes", 4*maxQueryBytes))
			break
		}
		n.tags = append(n.tags, bytes.Clone(key))
	}
	slices.SortFunc(n.tags, bytes.Compare)
	return n
}

// parseBound is like parser.bound, but reads an argument of FILTER.
func parseBound(a *arguments, inward int) uint64 {
	text, open := bytes.CutPrefix(a.value("FILTER"), []byte("("))
	f, ok := parseNumber(text)
	if !ok {
		a.fail("the bound " + quoted(text) + " of FILTER is not a number")
	}
	if open {
		return numberKey(f) + uint64(inward)
	}
	return numberKey(f)
}

// distanceNamed returns the index of the vector clause whose distance has the given name, or none.
func (q *request) distanceNamed(name string) int {
	return slices.IndexFunc(q.vectors, func(c *vectorClause) bool { return c.name == name && name != "" })
}

func (q *request) sortBy(a *arguments, name string) {
	if q.sortDistance = q.distanceNamed(name); q.sortDistance != none {
		return
	}
	if q.sortField = q.def.field(name); q.sortField == none || q.def.fields[q.sortField].typ == vectorField {
		a.fail("SORTBY names " + quoted(name) +
			", which is neither a TAG, NUMERIC or TEXT field of the index nor a distance of the query")
	}
}

// chooseColumns converts the arguments of RETURN to columns. Without RETURN, a hit includes the distances and the whole
// value. As in Redis, a JSON document also includes the SORTBY field.
func (q *request) chooseColumns(a *arguments, returned [][]byte) {
	a.within(returned, func(a *arguments) {
		source := a.text("RETURN")
		q.addColumn(a, source, a.alias(strings.TrimPrefix(source, "@")))
	})
	if len(returned) > 0 || a.err != nil {
		return
	}
	for _, c := range q.vectors {
		if c.name != "" {
			q.addColumn(a, c.name, c.name)
		}
	}
	if q.def.on == Hash {
		q.columns = append(q.columns, column{distance: none, whole: true})
		return
	}
	if q.sortField != none {
		q.addColumn(a, q.def.fields[q.sortField].name, q.def.fields[q.sortField].name)
	}
	q.addColumn(a, "$", "$")
}

// addColumn adds a column for source, which is a distance, a schema field, __key, another hash field, or a JSON path.
func (q *request) addColumn(a *arguments, source, name string) {
	c, exists := q.column(a, strings.TrimPrefix(source, "@"), name)
	if exists && !q.hasColumn(c.name) {
		q.columns = append(q.columns, c)
	}
}

// column returns the column for source. exists is false if no document can have such a value.
func (q *request) column(a *arguments, source, name string) (c column, exists bool) {
	c = column{name: []byte(name), distance: q.distanceNamed(source)}
	switch field := q.def.field(source); {
	case c.distance != none:
	case field != none:
		c.location, c.numeric, c.field = q.def.fields[field].location, q.def.fields[field].typ == numericField, field
		c.tag, c.declared = q.def.fields[field].typ == tagField, &q.def.fields[field]
	case source == "__key":
		c.key, q.revised = true, true
	case q.def.on == Hash || strings.HasPrefix(source, "$"):
		c.location, c.declared = q.def.locate(a, source), q.def.fieldAt(source)
	default:
		return c, false
	}
	return c, true
}

func (q *request) hasColumn(name []byte) bool {
	return slices.ContainsFunc(q.columns, func(c column) bool { return !c.whole && bytes.Equal(c.name, name) })
}

// keep returns the number of best hits that each partial result must keep.
func (q *request) keep() int {
	switch {
	case q.knn != none:
		return q.k
	case q.limit == 0:
		return 0
	}
	return min(q.offset+q.limit, maxHits)
}
