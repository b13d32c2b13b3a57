package prefix

import (
	"cmp"
	"slices"
)

// mostRetired limits the prefixes that keep their counts outside the table. Beyond it, the counts of the oldest one
// pass to Rest.
const mostRetired = 1024

// Row has the figures of the keys that begin with a prefix, and with that of no longer Row.
type Row struct {
	Prefix string
	Figures
}

// Rows returns the prefixes that many keys share, and Rest, with the most bytes first. It leaves out empty rows. The
// Counts of a prefix never fall, because monitoring would take that for a restart.
func (c *Census) Rows() []Row { return c.RowsFor(func(string) bool { return true }) }

// RowsFor is Rows for a reader who may see only some prefixes. Rest also has the figures of the others.
func (c *Census) RowsFor(visible func(prefix string) bool) []Row {
	if slices.ContainsFunc(c.owners, func(o ownerSample) bool { return o.fresh }) {
		c.learn()
	}
	all := c.publicRows()
	for _, row := range c.retired {
		if !visible(row.Prefix) {
			all = append(all, row)
		}
	}
	// In a changing order, a sum of floats could fall by its last digit.
	slices.SortFunc(all, func(a, b Row) int { return cmp.Compare(a.Prefix, b.Prefix) })
	rows := make([]Row, 1)
	for _, row := range all {
		if row.Prefix != "" && visible(row.Prefix) {
			rows = append(rows, row)
			continue
		}
		rows[Rest].Size.add(row.Size)
		rows[Rest].Counts.add(row.Counts)
	}
	rows = slices.DeleteFunc(rows, func(r Row) bool { return r.Figures == Figures{} })
	slices.SortStableFunc(rows, func(a, b Row) int { return cmp.Compare(b.Bytes, a.Bytes) })
	return rows
}

// publicRows returns a row for each class. That of a class which is not public is empty, and a shorter prefix has its
// figures. Its counts move there for good, because a reader has then seen them there.
func (c *Census) publicRows() []Row {
	rows := make([]Row, len(c.classes))
	for i := range c.classes {
		shown := i
		for shown != Rest && !c.classes[shown].public {
			shown = int(c.table.shorter[shown])
		}
		if shown != i {
			c.classes[shown].Counts.add(c.classes[i].Counts)
			c.classes[i].Counts = Counts{}
		}
		rows[shown].Prefix = c.classes[shown].name
		rows[shown].Size.add(c.classes[i].Size)
		rows[shown].Counts = c.classes[shown].Counts
	}
	return rows
}

// retire keeps the counts of a public class that has left the table, in case it returns.
func (c *Census) retire(k class) {
	if len(c.retired) == mostRetired {
		c.classes[Rest].Counts.add(c.retired[0].Counts)
		c.retired = slices.Delete(c.retired, 0, 1)
	}
	c.retired = append(c.retired, Row{k.name, Figures{Counts: k.Counts}})
}

// reinstate gives the retired prefixes that are in the table again their rows and their counts.
func (c *Census) reinstate() {
	kept := c.retired[:0]
	for _, row := range c.retired {
		if i, found := slices.BinarySearch(c.table.names, row.Prefix); found {
			c.classes[i].public = true
			c.classes[i].Counts.add(row.Counts)
		} else {
			kept = append(kept, row)
		}
	}
	c.retired = kept
}
