package pgoutput

import "bytes"

// fields reads the fields of a message. After the first fault all results are zero and bad is set.
type fields struct {
	rest []byte
	bad  bool
}

func (f *fields) fail() { *f = fields{bad: true} }

func (f *fields) bytes(n uint64) []byte {
	if n > uint64(len(f.rest)) {
		f.fail()
		return nil
	}
	b := f.rest[:n:n]
	f.rest = f.rest[n:]
	return b
}

// number reads an unsigned number of some bytes.
func (f *fields) number(size uint64) (n uint64) {
	for _, b := range f.bytes(size) {
		n = n<<8 | uint64(b)
	}
	return n
}

// name reads a text that ends with a zero byte.
func (f *fields) name() []byte {
	name, rest, ok := bytes.Cut(f.rest, []byte{0})
	if !ok {
		f.fail()
		return nil
	}
	f.rest = rest
	return name
}

// cell is the value of a column.
type cell struct {
	text      []byte // nil: NULL, or unchanged
	unchanged bool   // the server has left out a large value
}

// row appends the cells of a row, which must have a number of columns. They point into the message.
func (f *fields) row(cells []cell, columns int) []cell {
	if f.number(2) != uint64(columns) {
		f.fail()
	}
	for i := 0; i < columns && !f.bad; i++ {
		switch kind := f.number(1); kind {
		case 'n', 'u':
			cells = append(cells, cell{unchanged: kind == 'u'})
		case 't':
			cells = append(cells, cell{text: f.bytes(f.number(4))})
		default:
			f.fail()
		}
	}
	return cells
}
