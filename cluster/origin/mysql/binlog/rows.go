package binlog

import (
	"bytes"
	"cmp"
	"slices"

	"duva/cluster/origin/driver/changes"
)

// Limits on table maps. Rows that can't be decoded because of them invalidate all keys that they may affect.
const (
	maxMapped  = 4096 // tables per transaction; at the limit, the earlier ones are forgotten
	maxColumns = 4096
)

// mappedTable is a table as described by the table map event that precedes its rows.
type mappedTable struct {
	watches []Watch
	layout  []storage // nil if unknown, or if there are no watches
}

// cell is one column of a row image.
type cell struct {
	logged bool
	value  []byte // nil for NULL
}

func (t *openTransaction) mapTable(f *fields, tables *Tables) {
	id := f.Little(6)
	f.Take(2) // flags
	name := Name{f.name(f.Little(1)), f.name(f.Little(1))}
	m := &mappedTable{watches: tables.Watches[name.Folded()]}
	if m.watches != nil {
		m.layout = layoutOf(f.Take(f.Packed()), f.Take(f.Packed()))
	}
	if len(t.mapped) == maxMapped {
		clear(t.mapped)
	}
	t.mapped[id], t.Version = m, cmp.Or(t.Version, tables.Version)
}

// addRows adds the changes in a rows event. If decodable is false, only the event's table is known.
func (t *openTransaction) addRows(kind byte, f *fields, decodable bool) {
	switch m := t.mapped[f.Little(6)]; {
	case m == nil:
		t.All = allOrigins
	case !decodable || m.layout == nil || !m.decode(kind, *f, &t.Commit):
		for _, w := range m.watches {
			t.All.Add(w.Origin)
		}
	}
}

// decode adds the changed rows to c, and reports whether it could read them all.
func (m *mappedTable) decode(kind byte, f fields, c *changes.Commit) bool {
	f.Take(2) // flags
	partial := kind == partialRows
	if partial {
		kind = updateRows2
	}
	if kind >= writeRows2 {
		f.Take(f.Little(2) - 2) // extra data, such as the partition
		kind -= writeRows2 - writeRows1
	}
	n := len(m.layout)
	if f.Packed() != uint64(n) {
		return false
	}
	var before, after []cell
	if kind != writeRows1 {
		before = newImage(f.bitmap(n), n)
	}
	if kind != deleteRows1 {
		after = newImage(f.bitmap(n), n)
	}
	for {
		left := len(f.Rest)
		m.read(&f, before)
		if partial && !m.skipValueOptions(&f) {
			return false
		}
		m.read(&f, after)
		if f.Bad || len(f.Rest) == left {
			return false
		}
		for _, w := range m.watches {
			m.report(w, before, after, c)
		}
		if len(f.Rest) == 0 {
			return true
		}
	}
}

// skipValueOptions skips the binlog_row_value_options that precede each after image in a partial update, and reports
// whether it knows them all.
//
// PARTIAL_JSON adds a bitmap that says, for every JSON column of the table, whether the image holds a diff instead of
// the value. We can ignore it, because a diff has the same length prefix as a value, and keys are never made from JSON.
func (m *mappedTable) skipValueOptions(f *fields) bool {
	const partialJSON = 1
	options := f.Packed()
	if options == partialJSON {
		columns := 0
		for _, s := range m.layout {
			if s.kind == typeJSON {
				columns++
			}
		}
		f.bitmap(columns)
	}
	return options&^partialJSON == 0
}

func newImage(logged bitmap, columns int) []cell {
	image := make([]cell, columns)
	for i := range image {
		image[i].logged = logged.has(i)
	}
	return image
}

// read fills image from the next row, which consists of a NULL bitmap for the logged columns, followed by the non-NULL
// values.
func (m *mappedTable) read(f *fields, image []cell) {
	logged := 0
	for _, c := range image {
		if c.logged {
			logged++
		}
	}
	nulls, at := f.bitmap(logged), 0
	for i := range image {
		if c, s := &image[i], m.layout[i]; c.logged {
			c.value = nil
			if !nulls.has(at) {
				c.value = f.Take(s.size + f.Little(s.prefix))
			}
			at++
		}
	}
}

// report adds one row's changes to c. An insert has no before image, and a delete has no after image.
func (m *mappedTable) report(w Watch, before, after []cell, c *changes.Commit) {
	if c.All.Has(w.Origin) {
		return
	}
	moved := before != nil && after != nil && slices.ContainsFunc(w.Columns, func(c Column) bool {
		return c.At >= len(after) || after[c.At].logged && !after[c.At].equal(before[c.At])
	})
	if w.OnDelete || w.OnUpdate {
		if w.OnDelete && after == nil || w.OnUpdate && moved {
			c.All.Add(w.Origin)
		}
		return
	}
	if before != nil {
		c.Add(m.change(w, before))
	}
	if before == nil || moved {
		c.Add(m.change(w, after))
	}
}

func (c cell) equal(d cell) bool {
	return c.logged == d.logged && (c.value == nil) == (d.value == nil) && bytes.Equal(c.value, d.value)
}

// change returns the Change for an image's watched columns. It has no values if any of them is unknown.
func (m *mappedTable) change(w Watch, image []cell) changes.Change {
	change := changes.Change{Origin: w.Origin, Source: w.Source}
	values := make([][]byte, len(w.Columns))
	for i, c := range w.Columns {
		if c.At >= len(image) || !image[c.At].logged {
			return change
		}
		if stored := image[c.At].value; stored != nil {
			if values[i] = c.keyText(m.layout[c.At], stored); values[i] == nil {
				return change
			}
		}
	}
	change.Values = values
	return change
}
