package search

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strings"

	"duva/cache/search/aggregate"
)

// defaultRows is the number of rows kept by a SORTBY without MAX or LIMIT, and by an FT.HYBRID without LIMIT.
const defaultRows = 10

// parseStep reads the arguments of a pipeline step, and reports whether option is a step. The step is added later, by
// build.
func (t *table) parseStep(a *arguments, option string) bool {
	var add func()
	switch option {
	case "LOAD":
		add = t.parseLoad(a)
	case "APPLY":
		text := a.value(option)
		name := a.alias(string(text[:min(len(text), maxNameBytes)]))
		add = func() {
			step := &aggregate.Apply{Expression: t.expression(a, option, text), Column: t.newColumn(a)}
			t.name(name, step.Column)
			t.steps = append(t.steps, step)
		}
	case "FILTER":
		text := a.value(option)
		add = func() {
			t.steps = append(t.steps, &aggregate.Filter{Expression: t.expression(a, option, text)})
			t.arranged.filtered = t.arranged != arrangement{}
		}
	case "GROUPBY":
		add = t.parseGroup(a)
	case "SORTBY":
		add = t.parseSort(a)
	case "LIMIT":
		offset, count := a.page()
		if offset > 0 && count == 0 {
			a.fail("the offset of LIMIT must be 0 if its count is 0")
		}
		add = func() { t.limit(offset, count) }
	default:
		return false
	}
	t.pending = append(t.pending, add)
	if len(t.pending) > maxSteps {
		a.fail(fmt.Sprintf("a command has at most %d steps", maxSteps))
	}
	return true
}

// build adds the steps that parseStep has read.
func (t *table) build(a *arguments) {
	for i := 0; i < len(t.pending) && a.err == nil; i++ {
		t.pending[i]()
	}
	t.pending = nil
}

func (t *table) expression(a *arguments, step string, text []byte) *aggregate.Expression {
	fits := func(text []byte) bool {
		t.bytes += len(text)
		if t.bytes > maxQueryBytes {
			a.fail(fmt.Sprintf("the expressions have more than %d bytes, with their parameters", maxQueryBytes))
		}
		return a.err == nil
	}
	if !fits(text) {
		return nil
	}
	e, err := aggregate.Parse(text, aggregate.Names{
		Column: func(name string) (int, error) {
			column := t.resolve(a, step, name)
			return column, a.err
		},
		Parameter: func(name string) ([]byte, error) {
			value := t.q.parameter(a, name)
			if !fits(value) {
				return nil, a.err
			}
			return bytes.Clone(value), nil
		},
	})
	if err != nil {
		a.fail(fmt.Sprintf("%s %s: %v", step, quoted(text), err))
	}
	return e
}

// parameter returns the value that PARAMS gives to name.
func (q *request) parameter(a *arguments, name string) []byte {
	value, ok := q.parameters[name]
	if !ok {
		a.fail(noParameter(name))
	}
	return value
}

func (t *table) parseLoad(a *arguments) (add func()) {
	t.loads = true
	all := a.take("*")
	var list [][]byte
	if !all {
		list = a.list("LOAD", maxListed)
	}
	return func() {
		if t.grouped {
			a.fail("LOAD cannot follow GROUPBY, because a group is no document")
		}
		if all {
			t.loadAll(a)
		}
		a.within(list, func(a *arguments) {
			source := strings.TrimPrefix(a.text("LOAD"), "@")
			name := a.alias(source)
			t.load(a, source, name)
			t.unfold(name)
		})
	}
}

func (t *table) parseSort(a *arguments) (add func()) {
	list, step := a.list("SORTBY", 2*maxSortKeys), new(aggregate.Sort)
	if a.take("MAX") {
		step.MaxRows = a.integer("MAX", 0, math.MaxInt)
	}
	return func() {
		a.within(list, func(a *arguments) { step.Keys = append(step.Keys, t.sortKey(a, "SORTBY")) })
		t.sort(step)
	}
}

func (t *table) sortKey(a *arguments, step string) aggregate.SortKey {
	return aggregate.SortKey{Column: t.resolve(a, step, a.text(step)), Descending: !a.take("ASC") && a.take("DESC")}
}

var reductions = map[string]aggregate.Reduction{
	"COUNT": aggregate.Count, "SUM": aggregate.Sum, "AVG": aggregate.Mean, "MIN": aggregate.Min, "MAX": aggregate.Max,
	"STDDEV": aggregate.Deviation, "QUANTILE": aggregate.Quantile, "COUNT_DISTINCT": aggregate.CountDistinct,
	"COUNT_DISTINCTISH": aggregate.CountDistinct, "TOLIST": aggregate.Distinct, "FIRST_VALUE": aggregate.First,
}

// reduce holds the arguments of a REDUCE clause.
type reduce struct {
	function, name string
	args           [][]byte
}

func parseReduce(a *arguments) reduce {
	r := reduce{function: a.keyword("REDUCE")}
	_, known := reductions[r.function]
	if !known {
		a.unsupported("the reducer "+quoted(r.function), "use TOLIST, and compute the rest in the application")
	}
	r.args = a.list(r.function, 4)
	var words []string
	a.within(r.args, func(a *arguments) { words = append(words, strings.TrimPrefix(a.text(r.function), "@")) })
	r.name = a.alias(strings.ToLower("__generated_alias" + r.function + strings.Join(words, ",")))
	return r
}

func (t *table) parseGroup(a *arguments) (add func()) {
	by := a.list("GROUPBY", maxColumns)
	var reduces []reduce
	for a.take("REDUCE") {
		reduces = append(reduces, parseReduce(a))
		if len(reduces) > maxColumns {
			a.fail(fmt.Sprintf("GROUPBY has more than %d reducers", maxColumns))
		}
	}
	return func() {
		step, next := new(aggregate.Group), new(table)
		a.within(by, func(a *arguments) {
			name := strings.TrimPrefix(a.text("GROUPBY"), "@")
			step.By = append(step.By, next.name(name, t.resolve(a, "GROUPBY", name)).column)
		})
		for _, r := range reduces {
			if next.find(r.name) != none {
				a.fail("GROUPBY yields " + quoted(r.name) + " twice: choose another name with AS")
			}
			reducer := t.reducer(a, r)
			next.name(r.name, reducer.Column)
			step.Reducers = append(step.Reducers, reducer)
		}
		t.steps, t.names = append(t.steps, step), next.names
		t.grouped, t.limited, t.arranged = true, false, arrangement{}
	}
}

func (t *table) reducer(outer *arguments, r reduce) aggregate.Reducer {
	a := &arguments{rest: r.args}
	reducer := aggregate.Reducer{Function: reductions[r.function], Column: t.newColumn(a)}
	if reducer.Function != aggregate.Count {
		reducer.Of = t.resolve(a, r.function, a.text(r.function))
	}
	switch {
	case reducer.Function == aggregate.Quantile:
		reducer.Share = a.number(r.function)
	case reducer.Function == aggregate.First && a.take("BY"):
		reducer.By = new(t.sortKey(a, r.function))
	}
	switch {
	case reducer.Share > 1:
		a.fail("QUANTILE needs a share from 0 to 1")
	case a.more():
		a.fail(fmt.Sprintf("%s cannot take %d arguments", r.function, len(r.args)))
	}
	outer.adopt(a.err)
	return reducer
}

// parseAggregate parses FT.AGGREGATE.
func (c *command) parseAggregate(a *arguments, q *request) {
	c.table = newTable(q)
	text := a.value("FT.AGGREGATE")
	for a.more() {
		switch option := a.keyword("FT.AGGREGATE"); {
		case option == "ADDSCORES":
			q.withScores = true
		case option == "WITHCURSOR":
			c.cursor = parseCursor(a)
		case !c.table.parseStep(a, option) && !q.parseCommonOption(a, option):
			a.fail("Unknown argument " + quoted(option) + " of FT.AGGREGATE")
		}
	}
	q.parseQuery(a, text)
	for _, clause := range q.vectors {
		if clause.name != "" {
			c.table.load(a, clause.name, clause.name)
		}
	}
	if q.withScores {
		c.table.name("__score", scoreColumn)
	}
	c.table.build(a)
	q.unranked, q.limit = true, 0
	q.streams = a.err == nil && q.knn == none && !c.table.selectsEarly()
	q.fromRecords = !q.withScores && c.table.groupsRecords()
}

// selectsEarly pushes row selection down to the shards if the first steps keep only the first earlyRows rows or fewer,
// ordered by key or by a numeric field. It reports whether it did.
func (t *table) selectsEarly() bool {
	limit, field, descending := aggregate.All, none, false
	for _, step := range t.steps {
		switch step := step.(type) {
		case *aggregate.Apply:
			continue
		case *aggregate.Limit:
			limit = min(limit, step.Offset+step.Count)
		case *aggregate.Sort:
			if field == none && len(step.Keys) == 1 && t.numericField(step.Keys[0].Column) != none {
				limit, field, descending = step.MaxRows, t.numericField(step.Keys[0].Column), step.Keys[0].Descending
				continue
			}
		}
		break
	}
	if limit > earlyRows {
		return false
	}
	t.q.limit, t.q.sortField, t.q.descending = limit, field, descending
	return true
}

// earlyRows is the maximum number of rows that the shards are asked to select. It is small because a shard cannot pause
// while it sorts them.
const earlyRows = 2000

// numericField returns the index of the numeric hash field that column holds, or none. JSON fields are excluded because
// they may be arrays.
func (t *table) numericField(column int) int {
	i := slices.Index(t.inputs, column)
	if i == none || !t.q.columns[i].numeric || t.q.def.on != Hash {
		return none
	}
	return t.q.columns[i].field
}
