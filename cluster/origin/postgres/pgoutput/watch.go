package pgoutput

import (
	"bytes"
	"slices"
	"strconv"
)

// Tables says which tables and columns each origin watches. It is immutable.
type Tables struct {
	Version uint64             // see changes.Commit
	Watches map[uint64][]Watch // by the OID of a table or partition
}

// Watch describes what one origin needs from a table; see changes.Change.
type Watch struct {
	Origin, Source int
	Columns        []Column // if empty, every row affects all keys
}

// Column is a column that keys are built from.
type Column struct {
	Name   string
	Output string // the output function that formats it in the stream
}

// keyText returns a copy of value as keys spell it, which is how a cast to text formats it.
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

// values returns the watched columns of row, or nil if any is unknown. For an old row, only the replica identity is
// known.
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
