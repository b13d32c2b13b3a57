package search

import (
	"fmt"
	"slices"
	"strings"

	"duva/cache/internal/aggregate"
)

// table has the columns and steps of FT.AGGREGATE or FT.HYBRID. Each value of a row has its own column, so a step
// that reuses a name gets a new one.
type table struct {
	q      *request // loads the cells
	inputs []int    // the column of each cell
	width  int      // the number of columns
	names  []heading
	steps  []aggregate.Step
	folds  []fold

	// These matter only while the command is parsed.
	pending  []func() // add the steps, once the query and the parameters are known
	bytes    int      // of the expressions
	loads    bool     // there is a LOAD
	loadsAll bool     // there is a LOAD *
	grouped  bool
	limited  bool // there is a LIMIT since the last GROUPBY
	arranged arrangement
}

// heading is a name that steps can use, and that the reply shows.
type heading struct {
	name   string
	column int
	shown  int  // the column of the reply, which differs for a JSON path in dialect 3
	whole  bool // it has all fields of a hash, and no name
}

// fold is a column with the text of another one in lower case. As in Redis, steps see a SORTABLE field of a hash like
// that until LOAD names it.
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

// name gives a column a name, which another column may have had until now.
func (t *table) name(name string, column int) *heading {
	i := t.find(name)
	if i == none {
		i, t.names = len(t.names), append(t.names, heading{})
	}
	t.names[i] = heading{name: name, column: column, shown: column}
	return &t.names[i]
}

// input lets the shards load a cell, and returns its column.
func (t *table) input(a *arguments, c column) int {
	t.q.columns, t.inputs = append(t.q.columns, c), append(t.inputs, t.newColumn(a))
	return t.inputs[len(t.inputs)-1]
}

// load adds the key, the score, a distance, a field or a path under a name, unless that exists already.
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

// loadAll is LOAD *.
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

// unfold lets a name stand for the stored spelling of its field.
func (t *table) unfold(name string) {
	i := t.find(name)
	for _, f := range t.folds {
		if i != none && t.names[i].column == f.lower {
			t.name(name, f.stored)
		}
	}
}

// loadImplied is load for a name that a step uses without LOAD.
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

// resolve returns the column with a name for a step. It loads a field of the schema if the step does so in Redis.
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
		a.fail(fmt.Sprintf("%s names %s, which the last GROUPBY has dropped: group by it, or REDUCE it", step, quoted(name)))
	default:
		a.fail(fmt.Sprintf("%s names %s, which is not loaded nor in pipeline: add it to LOAD", step, quoted(name)))
	}
	return 0
}

// fill makes a row of a hit, and reports whether its content is intact.
func (t *table) fill(r *aggregate.Row, h *hit) bool {
	r.Order, r.Values = h.key, append(r.Values[:0], make([]aggregate.Value, t.width)...)
	key, score := &r.Values[keyColumn], &r.Values[scoreColumn]
	key.Kind, key.Text = aggregate.Text, h.key
	score.Kind, score.Number = aggregate.Number, h.score
	d := decoder{rest: h.content}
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
	return !d.damaged && len(d.rest) == 0
}
