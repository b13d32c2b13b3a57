package pgoutput

import (
	"bytes"
	"slices"
	"strconv"
)

// Tables says which rows concern which lines. It never changes.
type Tables struct {
	Version uint64             // see changes.Commit
	Watches map[uint64][]Watch // by the OID of a table or partition
}

// Watch is the interest of a line in a table. See changes.Change.
type Watch struct {
	Origin, Source int
	Columns        []Column // none: each row concerns all keys
}

// Column is a column from which keys are made.
type Column struct {
	Name   string
	Output string // the function that makes its text in the stream
}

// keyText returns a copy of a value as a cast to text writes it, which is its form in keys.
func (c Column) keyText(value []byte) []byte {
	switch {
	case value == nil:
	case c.Output == "boolout":
		return strconv.AppendBool(nil, string(value) == "t")
	case c.Output == "bpcharout":
		value = value[:len(bytes.TrimRight(value, " "))]
	case c.Output != "inet_out" || bytes.ContainsRune(value, '/'):
	case bytes.ContainsRune(value, ':'):
		return slices.Concat(value, []byte("/128"))
	default:
		return slices.Concat(value, []byte("/32"))
	}
	return bytes.Clone(value)
}

// attribute is a column as the stream describes it.
type attribute struct {
	name     string
	identity bool // it is part of the replica identity, so the stream has its old values
}

// values returns the watched columns of a row, or nil if one of them is unknown. Of an old row, only the replica
// identity is known.
func (w *Watch) values(layout []attribute, row []cell, old bool) (values [][]byte) {
	for _, c := range w.Columns {
		at := slices.IndexFunc(layout, func(a attribute) bool { return a.name == c.Name })
		if at < 0 || row[at].unchanged || old && !layout[at].identity {
			return nil
		}
		values = append(values, c.keyText(row[at].text))
	}
	return values
}
