package search

import (
	"fmt"
	"slices"
	"strings"

	"duva/cache/search/aggregate"
)

// table holds the columns and steps of FT.AGGREGATE, FT.HYBRID or FT.TAGVALS. Every value in a row has its own column,
// so a step that reuses a name gets a new column.
type table struct {
	q      *request // the request that loads the cells
	inputs []int    // the column that each loaded cell goes to
	width  int      // the number of columns
	names  []heading
	steps  []aggregate.Step
	folds  []fold

	// The remaining fields are used only during parsing.
	pending  []func() // functions that add the steps once the query and parameters are known
	bytes    int      // total size of the expressions
	loads    bool     // there is a LOAD
	loadsAll bool     // there is a LOAD *
	grouped  bool
	limited  bool // there is a LIMIT since the last GROUPBY
	arranged arrangement
}

// heading is a column name that steps can refer to and that appears in the reply.
type heading struct {
	name   string
	column int
	shown  int  // the column shown in the reply; differs from column for a JSON path in dialect 3 and later
	whole  bool // the column holds all fields of a hash, and has no name
}

// fold pairs a column with a lowercase copy of it. As in Redis, steps see a SORTABLE hash field in lower case until it
// is explicitly loaded with LOAD. See field.foldsCase for the exceptions.
type fold struct{ stored, lower int }

// All rows begin with these columns.
const (
	keyColumn = iota
	scoreColumn
	commonColumns
)

func newTable(q *request) *table {
	q.tabular = true
	return &table{q: q, width: commonColumns}
}

func (t *table) newColumn(a *arguments) int {
	if t.width == maxColumns {
		a.fail(fmt.Sprintf("the steps load or compute more than %d fields", maxColumns-commonColumns))
		return 0
	}
	t.width++
	return t.width - 1
}

func (t *table) find(name string) int {
	return slices.IndexFunc(t.names, func(h heading) bool { return h.name == name && !h.whole })
}

// name binds a name to column, replacing any previous binding.
func (t *table) name(name string, column int) *heading {
	i := t.find(name)
	if i == none {
		i, t.names = len(t.names), append(t.names, heading{})
	}
	t.names[i] = heading{name: name, column: column, shown: column}
	return &t.names[i]
}

// input asks the shards to load c, and returns the column that will hold it.
func (t *table) input(a *arguments, c column) int {
	t.q.columns, t.inputs = append(t.q.columns, c), append(t.inputs, t.newColumn(a))
	return t.inputs[len(t.inputs)-1]
}

// load binds name to source, which is the key, the score, a distance, a field or a path. It does nothing if name is
// already bound.
func (t *table) load(a *arguments, source, name string) {
	switch {
	case t.find(name) != none || a.err != nil:
		return
	case source == "__key":
		t.name(name, keyColumn)
		return
	case source == "__score" && t.q.withScores:
		t.name(name, scoreColumn)
		return
	}
	c, exists := t.q.column(a, source, name)
	if !exists {
		t.name(name, t.newColumn(a))
		return
	}
	h := t.name(name, t.input(a, c))
	if c.path != nil && t.q.dialect >= 3 {
		c.allMatches = true
		h.shown = t.input(a, c)
	}
}

// loadAll implements LOAD *.
func (t *table) loadAll(a *arguments) {
	if t.q.def.on == JSON {
		t.load(a, "$", "$")
	} else if !t.loadsAll {
		t.q.loadsHash = true
		t.names = append(t.names, heading{shown: t.input(a, column{distance: none, whole: true}), whole: true})
	}
	t.loadsAll = true
	for _, h := range t.names {
		t.unfold(h.name)
	}
}

// unfold rebinds name from the lowercase copy of its field, if any, to the value as stored.
func (t *table) unfold(name string) {
	i := t.find(name)
	for _, f := range t.folds {
		if i != none && t.names[i].column == f.lower {
			t.name(name, f.stored)
		}
	}
}

// loadImplied loads a name that a step uses without an explicit LOAD.
func (t *table) loadImplied(a *arguments, name string) {
	if t.find(name) != none {
		return
	}
	t.load(a, name, name)
	d := t.q.def
	field := d.field(name)
	if a.err == nil && field != none && d.on == Hash && d.fields[field].foldsCase() && !t.loadsAll {
		f := fold{t.names[t.find(name)].column, t.newColumn(a)}
		t.folds = append(t.folds, f)
		t.name(name, f.lower)
	}
}

// resolve returns the column that name refers to in a step. It implicitly loads a schema field if Redis would do so for
// that step.
func (t *table) resolve(a *arguments, step, name string) int {
	name = strings.TrimPrefix(name, "@")
	field := t.q.def.field(name)
	implied := field != none && (step != "APPLY" || t.q.def.fields[field].has("SORTABLE"))
	if !t.grouped && (implied || t.loadsAll || name == "__key" || name == "__score" && t.q.withScores) {
		t.loadImplied(a, name)
	}
	switch i := t.find(name); {
	case i != none:
		return t.names[i].column
	case t.grouped:
		a.fail(fmt.Sprintf("%s names %s, which the last GROUPBY has dropped: group by it, or REDUCE it",
			step, quoted(name)))
	default:
		a.fail(fmt.Sprintf("%s names %s, which is not loaded nor in pipeline: add it to LOAD", step, quoted(name)))
	}
	return 0
}

// fill decodes h into r, and reports whether h's content was well-formed.
func (t *table) fill(r *aggregate.Row, h *hit) bool {
	r.Order, r.Values = h.key, append(r.Values[:0], make([]aggregate.Value, t.width)...)
	key, score := &r.Values[keyColumn], &r.Values[scoreColumn]
	key.Kind, key.Text = aggregate.Text, h.key
	score.Kind, score.Number = aggregate.Number, h.score
	d := decoder{Rest: h.content}
	for _, column := range t.inputs {
		d.cell(&r.Values[column])
	}
	for _, f := range t.folds {
		v := &r.Values[f.lower]
		*v = r.Values[f.stored]
		if slices.ContainsFunc(v.Text, mayBeUpper) {
			v.Text = appendLower(make([]byte, 0, len(v.Text)), v.Text)
		}
	}
	return d.Done()
}
