package search

import (
	"slices"

	"duva/cache/search/aggregate"
	"duva/resp"
)

// parseTagValues parses FT.TAGVALS. The command cannot use the trees, because they contain only hashes of tags and a
// user must not see the tags of keys that they may not read. Instead it runs as an aggregation that groups all
// documents by the tags in their records.
func (c *command) parseTagValues(a *arguments, q *request) {
	name := a.text("FT.TAGVALS")
	field := q.def.field(name)
	switch {
	case field == none:
		a.fail("No such field " + quoted(name) + ": FT.INFO shows the fields of the index")
	case q.def.fields[field].typ != tagField:
		a.fail("Not a tag field: use FT.AGGREGATE with GROUPBY for the values of " + quoted(name))
	case q.def.fields[field].unindexed:
		q.root = &node{op: opOr}
	}
	c.table = newTable(q)
	tags := c.table.input(a, column{field: field})
	c.table.steps = []aggregate.Step{
		&aggregate.Group{By: []int{tags}},
		&aggregate.Sort{Keys: []aggregate.SortKey{{Column: tags}}, MaxRows: aggregate.All},
	}
	q.listsTags, q.streams, q.unranked, q.revised, q.limit = true, true, true, true, 0
}

// replyTags appends the FT.TAGVALS reply. As in Redis, the empty tag is included only if the field has INDEXEMPTY.
func (t *table) replyTags(r *resp.Reply, rows []*aggregate.Row) {
	column, showsEmpty := t.inputs[0], t.q.def.fields[t.q.columns[0].field].has("INDEXEMPTY")
	rows = slices.DeleteFunc(slices.Clone(rows), func(row *aggregate.Row) bool {
		tag := row.Values[column]
		return tag.Kind != aggregate.Text || len(tag.Text) == 0 && !showsEmpty
	})
	r.Set(len(rows))
	for _, row := range rows {
		r.Bulk(row.Values[column].Text)
	}
}
