package streamcmd

import (
	"strconv"

	"duva/cache/stream"
	"duva/cache/types"
	"duva/persist/rdb"
)

// This file is the interface to streams for RDB files, snapshots, and commands that work on keys of any type.

// Form returns a stream's RDB type.
func Form(v *types.Container) rdb.Type {
	if st, _ := stream.Open(v, nil); st.Extended() {
		return rdb.TypeStreamExtended
	}
	return rdb.TypeStream
}

// Size returns the number of elements in a stream's RDB encoding.
func Size(v *types.Container) int {
	st, _ := stream.Open(v, nil)
	return st.Size()
}

// Each visits n of a stream's RDB elements starting at rank, until visit returns false.
func Each(v *types.Container, rank, n int, visit func(*rdb.Element) bool) {
	st, _ := stream.Open(v, nil)
	st.Each(rank, n, visit)
}

// Load adds an RDB element to a stream, and reports whether it is valid.
func Load(v *types.Container, _ rdb.Type, e *rdb.Element) bool { return stream.Load(v, nil, e) }

// Entries returns the number of entries, as XLEN does.
func Entries(v *types.Container) int64 {
	st, _ := stream.Open(v, nil)
	return st.Length
}

// Texts visits each entry's id and fields, which are the only parts of a stream that Redis's DEBUG DIGEST covers.
func Texts(v *types.Container, visit func([]byte)) {
	eachField(v, func(id stream.ID) {
		visit(strconv.AppendUint(append(strconv.AppendUint(nil, id.Ms, 10), '.'), id.Seq, 10))
	}, func(name, value []byte) {
		visit(name)
		visit(value)
	})
}

// Extent returns the number of entries, fields and other parts of a stream, and their total size in bytes.
func Extent(v *types.Container) (elements, bytes int) {
	count := func(name, value []byte) { elements, bytes = elements+1, bytes+len(name)+len(value) }
	Each(v, 0, Size(v), func(e *rdb.Element) bool {
		if e.Text[0] != rdb.StreamNode { // nodes are skipped, because they include deleted entries
			count(e.Text, e.Value)
		}
		return true
	})
	eachField(v, func(stream.ID) { elements++ }, count)
	return elements, bytes
}

// eachField visits a stream's entries in order. It passes each entry's id to the first callback, and then each of its
// fields to the second.
func eachField(v *types.Container, entry func(stream.ID), field func(name, value []byte)) {
	st, _ := stream.Open(v, nil)
	var digits [2][20]byte
	st.Range(stream.ID{}, stream.MaxID, false, func(e *stream.Entry) bool {
		for entry(e.ID); e.Fields > 0; {
			name, value := e.Next()
			field(name.Bytes(digits[0][:0]), value.Bytes(digits[1][:0]))
		}
		return true
	})
}
