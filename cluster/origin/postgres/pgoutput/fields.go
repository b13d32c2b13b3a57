package pgoutput

import "duva/persist/binreader"

// fields reads the fields of a message.
type fields struct{ binreader.Cursor }

// cell is the value of a column.
type cell struct {
	text      []byte // nil if NULL or unchanged
	unchanged bool   // the server omitted an unchanged TOASTed value
}

// row appends the cells of a row, which must have exactly the given number of columns. The cells alias the message.
func (f *fields) row(cells []cell, columns int) []cell {
	if f.Big(2) != uint64(columns) {
		f.Fail()
	}
	for i := 0; i < columns && !f.Bad; i++ {
		switch kind := f.Big(1); kind {
		case 'n', 'u':
			cells = append(cells, cell{unchanged: kind == 'u'})
		case 't':
			cells = append(cells, cell{text: f.Take(f.Big(4))})
		default:
			f.Fail()
		}
	}
	return cells
}
