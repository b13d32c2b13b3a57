package search

import (
	"slices"

	"duva/cache/search/aggregate"
)

// arrangement tracks the last SORTBY and the last LIMIT since the previous GROUPBY. As in Redis, the two act as a
// single step regardless of their order: it sorts all rows and then selects the page. A later count, given by LIMIT or
// by MAX, normally overrides an earlier one.
type arrangement struct {
	sort     *aggregate.Sort
	page     *aggregate.Limit
	hasMax   bool // the SORTBY has a MAX
	filtered bool // a FILTER follows them, so a later LIMIT applies to the rows that remain
}

// limit adds a LIMIT.
func (t *table) limit(offset, count int) {
	last := &t.arranged
	if last.sort != nil && !(last.hasMax && last.filtered) {
		t.q.revised = t.q.revised || last.hasMax && last.sort.MaxRows < offset+count
		last.sort.MaxRows = aggregate.All
	}
	if last.page != nil && !last.filtered {
		t.withdrawPage()
	}
	last.page = &aggregate.Limit{Offset: offset, Count: count}
	t.steps, t.limited = append(t.steps, last.page), true
}

// sort adds a SORTBY step. step.MaxRows must be its MAX, or 0 if it has none. A second SORTBY sorts only the rows that
// the first one kept.
func (t *table) sort(step *aggregate.Sort) {
	next := arrangement{sort: step, hasMax: step.MaxRows > 0}
	t.steps = append(t.steps, step)
	switch {
	case t.arranged.page != nil && t.arranged.sort == nil:
		t.withdrawPage()
		next.page = t.arranged.page
		if next.hasMax {
			next.page.Count = min(step.MaxRows, aggregate.All-next.page.Offset)
		}
		t.steps, step.MaxRows = append(t.steps, next.page), aggregate.All
	case next.hasMax:
	case t.limited:
		step.MaxRows = aggregate.All
	default:
		step.MaxRows = defaultRows
	}
	t.arranged = next
}

// withdrawPage removes the last LIMIT from the steps.
func (t *table) withdrawPage() {
	t.steps = slices.DeleteFunc(t.steps, func(step aggregate.Step) bool { return step == t.arranged.page })
	t.q.revised = true
}
