package prefix

import (
	"cmp"
	"slices"
)

// maxRetired limits the number of prefixes whose counts are kept outside the table. At the limit, the oldest one's
// counts are added to Rest.
const maxRetired = 1024

// Row holds the statistics for the keys that start with Prefix, excluding those that match a longer prefix with its own
// Row.
type Row struct {
	Prefix string
	Figures
}

// Rows returns Rest and the public prefixes (those that many keys share), largest first by bytes. It omits empty rows.
// Monitoring systems interpret a falling counter as a restart, so a row's Counts decrease only after ResetCounts or at
// the maxRetired limit.
func (c *Census) Rows() []Row { return c.RowsFor(func(string) bool { return true }) }

// RowsFor is like Rows, for a user who may see only some prefixes. The others are included in Rest.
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
	// Add the rows in a fixed order. Otherwise a floating-point sum could decrease in its last digit between calls.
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

// publicRows returns a row for each class. The row for a non-public class is empty, and its statistics are included in
// a shorter prefix's row. Its counts move there permanently, so that the shorter prefix's counts don't decrease if the
// class becomes public later.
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

// retire saves the counts of a public class that was dropped from the table, in case it returns.
func (c *Census) retire(k class) {
	if len(c.retired) == maxRetired {
		c.classes[Rest].Counts.add(c.retired[0].Counts)
		c.retired = slices.Delete(c.retired, 0, 1)
	}
	c.retired = append(c.retired, Row{k.name, Figures{Counts: k.Counts}})
}

// reinstate restores the rows and counts of retired prefixes that are back in the table.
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
