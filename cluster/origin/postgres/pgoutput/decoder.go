package pgoutput

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"duva/cluster/origin/driver/changes"
	"duva/cluster/origin/postgres/pgwire"
	"duva/persist/binreader"
)

const (
	// maxColumns limits the columns that a Decoder remembers, including those of dropped tables. Beyond it, Decode
	// fails.
	maxColumns    = 1 << 20
	maxNameBytes  = 256 // a longer column name is malformed
	maxTokenBytes = 64  // a longer logical message is ignored
)

var errEnded = errors.New("the server has ended the stream of changes")

// Decoder turns a stream into commits. The zero value is ready for the first message after Start.
type Decoder struct {
	tables  *Tables
	layouts map[uint64][]attribute // by table OID
	columns int                    // total number of columns in layouts, plus one per table
	open    changes.Commit         // the current transaction; its ID is 0 between transactions
	done    []changes.Commit

	before, after []cell // reusable buffers for a message's rows
}

// Decode returns the commits that end in the input. They are valid until the next call. The caller must pass in[used:]
// again, with more data. After an error, the stream is unusable.
func (d *Decoder) Decode(in []byte, tables *Tables) (commits []changes.Commit, used int, err error) {
	clear(d.done)
	d.tables, d.done = tables, d.done[:0]
	for {
		kind, body, n, err := pgwire.Scan(in[used:])
		switch {
		case n == 0 || err != nil || kind == kindNotice || kind == kindParameterStatus:
		case kind == kindCopyData:
			err = d.copyData(&fields{binreader.At(body)})
		default:
			err = errEnded
		}
		if n == 0 || err != nil {
			return d.done, used, err
		}
		used += n
	}
}

func (d *Decoder) copyData(f *fields) error {
	kind := f.Big(1)
	switch kind {
	case 'k':
		position := f.Big(8)
		f.Take(8 + 1)
		if d.open.ID == 0 {
			d.done = append(d.done, changes.Commit{End: position})
		}
	case 'w':
		f.Take(8 + 8 + 8)
		kind = f.Big(1)
		d.message(kind, f)
	default:
		f.Fail()
	}
	switch {
	case f.Bad:
		return fmt.Errorf("the stream of changes has a malformed or unexpected message %q", byte(kind))
	case d.columns > maxColumns:
		return fmt.Errorf("the stream of changes has described more than %d columns", maxColumns)
	}
	return nil
}

// message decodes one pgoutput message.
func (d *Decoder) message(kind uint64, f *fields) {
	if between := d.open.ID == 0; kind != 'M' && between != (kind == 'B') {
		f.Fail()
		return
	}
	switch kind {
	case 'B':
		f.Take(8 + 8)
		d.open = changes.Commit{ID: f.Big(4)}
	case 'C':
		f.Take(1 + 8)
		d.commit(f.Big(8))
		f.Take(8)
	case 'R':
		d.relation(f)
	case 'I', 'U', 'D':
		d.row(kind, f)
	case 'T':
		d.truncate(f)
	case 'M':
		f.Take(1 + 8)
		prefix, text := f.Terminated(), f.Take(f.Big(4))
		if string(prefix) == Prefix && len(text) <= maxTokenBytes {
			d.open.Token = string(text)
		}
	case 'O', 'Y': // replication origin and type messages
	default:
		f.Fail()
	}
}

func (d *Decoder) commit(end uint64) {
	d.open.End = end
	if d.open.Version == 0 { // it changed no rows, so nobody needs to wait until it is visible
		d.open.ID = 0
	}
	d.done = append(d.done, d.open)
	d.open = changes.Commit{}
}

// relation reads the description of a table. The server sends it before the first row, and after each migration.
func (d *Decoder) relation(f *fields) {
	oid := f.Big(4)
	f.Terminated()
	f.Terminated()
	f.Take(1)
	var layout []attribute
	for n := f.Big(2); n > 0 && !f.Bad; n-- {
		flags, name := f.Big(1), f.Terminated()
		f.Take(4 + 4)
		if len(name) > maxNameBytes {
			f.Fail()
		}
		layout = append(layout, attribute{name: string(name), identity: flags&1 != 0})
	}
	if d.layouts == nil {
		d.layouts = map[uint64][]attribute{}
	}
	if before, known := d.layouts[oid]; known {
		d.columns -= 1 + len(before)
	}
	d.columns += 1 + len(layout)
	d.layouts[oid] = layout
	d.open.Doubt = true
}

// watches returns a table's watches, and records the schema version that the open transaction relies on.
func (d *Decoder) watches(oid uint64) []Watch {
	d.open.Version = cmp.Or(d.open.Version, d.tables.Version)
	return d.tables.Watches[oid]
}

func (d *Decoder) truncate(f *fields) {
	n := f.Big(4)
	f.Take(1)
	for ; n > 0 && !f.Bad; n-- {
		for _, w := range d.watches(f.Big(4)) {
			d.open.Add(changes.Change{Origin: w.Origin})
		}
	}
}

// row decodes an insert, update or delete.
func (d *Decoder) row(kind uint64, f *fields) {
	oid := f.Big(4)
	layout, known := d.layouts[oid]
	if !known {
		f.Fail()
	}
	before, after := d.versions(kind, f, len(layout))
	if f.Bad {
		return
	}
	for _, w := range d.watches(oid) {
		if d.open.All.Has(w.Origin) {
			continue
		}
		old := w.values(layout, before, kind != 'I')
		d.open.Add(changes.Change{Origin: w.Origin, Source: w.Source, Values: old})
		if kind != 'U' {
			continue
		}
		if values := w.values(layout, after, false); !slices.EqualFunc(old, values, sameValue) {
			d.open.Add(changes.Change{Origin: w.Origin, Source: w.Source, Values: values})
		}
	}
}

// versions reads the old and the new row. If the message has only one, it returns that row twice.
func (d *Decoder) versions(kind uint64, f *fields, columns int) (before, after []cell) {
	isNew := f.Big(1) == 'N'
	d.before = f.row(d.before[:0], columns)
	if kind != 'U' || isNew {
		return d.before, d.before
	}
	f.Take(1)
	d.after = f.row(d.after[:0], columns)
	for i, c := range d.after {
		if c.unchanged {
			d.after[i] = d.before[i]
		}
	}
	return d.before, d.after
}

func sameValue(a, b []byte) bool { return bytes.Equal(a, b) && (a == nil) == (b == nil) }
