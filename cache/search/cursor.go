package search

import (
	"math"
	"slices"
	"time"

	"duva/cache/search/aggregate"
	"duva/resp"
)

// Cursor holds the result rows that the client has not read yet. It does not refer to the index or its keys.
type Cursor struct {
	Idle  time.Duration // the cursor may be dropped after being idle for this long
	Bytes int           // memory used before any page was read

	count int // rows per page
	names []heading
	rows  []*aggregate.Row
	total int
}

// parseCursor reads the options of WITHCURSOR.
func parseCursor(a *arguments) *Cursor {
	c := &Cursor{Idle: maxIdleMillis * time.Millisecond, count: 1000}
	for {
		switch {
		case a.take("COUNT"):
			c.count = a.integer("COUNT", 1, math.MaxInt)
		case a.take("MAXIDLE"):
			c.Idle = time.Duration(min(a.integer("MAXIDLE", 1, math.MaxInt), maxIdleMillis)) * time.Millisecond
		default:
			return c
		}
	}
}

// Ends reports whether the next page is the last one.
func (c *Cursor) Ends() bool { return len(c.rows) <= min(c.count, maxHits) }

// Resize sets the number of rows in subsequent pages. count must be positive.
func (c *Cursor) Resize(count int) { c.count = count }

// Read appends the next page to r, followed by the cursor ID.
func (c *Cursor) Read(r *resp.Reply, id int64) {
	r.Array(2)
	n := min(c.count, maxHits, len(c.rows))
	c.replyPage(r, c.rows[:n])
	clear(c.rows[:n])
	c.rows = c.rows[n:]
	r.Int(id)
}

// replyPage appends the reply of FT.AGGREGATE.
func (c *Cursor) replyPage(r *resp.Reply, rows []*aggregate.Row) {
	if r.Proto == 3 {
		replyResults(r, c.total, len(rows), 1, func(i int) {
			r.Simple("extra_attributes")
			c.replyRow(r, rows[i])
		})
		return
	}
	r.Array(1 + len(rows))
	r.Int(int64(c.total))
	for _, row := range rows {
		c.replyRow(r, row)
	}
}

// hybridPairs returns the reply of FT.HYBRID.
func (c *Cursor) hybridPairs(took time.Duration) []pair {
	return []pair{
		integerPair("total_results", c.total),
		{"results", func(r *resp.Reply) {
			r.Array(len(c.rows))
			for _, row := range c.rows {
				c.replyRow(r, row)
			}
		}},
		listPair("warnings", nil),
		numberPair("execution_time", float64(took)/float64(time.Millisecond)),
	}
}

func (c *Cursor) replyRow(r *resp.Reply, row *aggregate.Row) {
	count := 0
	c.eachValue(row, func(string, aggregate.Value) { count++ })
	r.Map(count)
	c.eachValue(row, func(name string, v aggregate.Value) {
		r.BulkString(name)
		switch v.Kind {
		case aggregate.Null:
			r.Null()
		case aggregate.List:
			r.Array(int(v.Number))
			d := decoder{Rest: v.Text}
			for range int(v.Number) {
				r.Bulk(d.Prefixed())
			}
		default:
			r.Bulk(v.Text)
		}
	})
}

// eachValue calls visit for each value of row that appears in the reply.
func (c *Cursor) eachValue(row *aggregate.Row, visit func(name string, v aggregate.Value)) {
	for _, h := range c.names {
		switch v := row.Values[h.shown]; {
		case h.whole:
			for d := (decoder{Rest: v.Text}); len(d.Rest) > 0; {
				name, value := string(d.Prefixed()), d.Prefixed()
				if !slices.ContainsFunc(c.names, func(h heading) bool { return h.name == name && !h.whole }) {
					visit(name, aggregate.TextOf(value))
				}
			}
		case v.Kind != aggregate.Missing:
			visit(h.name, v)
		}
	}
}
