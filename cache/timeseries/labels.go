package timeseries

import (
	"bytes"
	"encoding/binary"
	"iter"

	"duva/resp"
)

// Labels holds the encoded labels of a series, in the order in which the client gave them.
type Labels []byte

// With appends a label.
func (l Labels) With(name, value []byte) Labels { return l.withText(name).withText(value) }

func (l Labels) withText(text []byte) Labels {
	return append(binary.AppendUvarint(l, uint64(len(text))), text...)
}

// cut splits off the first name or value. It returns a nil text if l is malformed.
func (l Labels) cut() (text []byte, rest Labels) {
	size, n := binary.Uvarint(l)
	if n <= 0 || size > uint64(len(l)-n) {
		return nil, nil
	}
	return l[n:][:size:size], l[n+int(size):]
}

// All yields each label's name and value.
func (l Labels) All() iter.Seq2[[]byte, []byte] {
	return func(yield func(name, value []byte) bool) {
		for rest := l; len(rest) > 0; {
			var name, value []byte
			name, rest = rest.cut()
			if value, rest = rest.cut(); !yield(name, value) {
				return
			}
		}
	}
}

// Get returns the value of the first label with a name.
func (l Labels) Get(name []byte) (value []byte, ok bool) {
	for other, value := range l.All() {
		if bytes.Equal(other, name) {
			return value, true
		}
	}
	return nil, false
}

// Len returns the number of labels.
func (l Labels) Len() (n int) {
	for range l.All() {
		n++
	}
	return n
}

// Reply appends the labels as an array of pairs, or in RESP3 as a map.
func (l Labels) Reply(r *resp.Reply) {
	ReplyPairs(r, l.Len())
	for name, value := range l.All() {
		if r.Proto != 3 {
			r.Array(2)
		}
		r.Bulk(name)
		r.Bulk(value)
	}
}

// ReplyPairs starts a map in RESP3, and in RESP2 an array that has one element for each pair.
func ReplyPairs(r *resp.Reply, n int) {
	if r.Proto == 3 {
		r.Map(n)
	} else {
		r.Array(n)
	}
}

// validLabel reports whether a filter could select the label.
func validLabel(name, value []byte) bool {
	return len(name) > 0 && len(value) > 0 && !bytes.ContainsAny(value, "(),")
}
