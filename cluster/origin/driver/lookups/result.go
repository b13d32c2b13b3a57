package lookups

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"

	"duva/persist/binreader"
)

// ID identifies the lookup for one changed row on all nodes.
type ID [16]byte

// Scope identifies a query on a server.
type Scope [sha256.Size]byte

// NewScope hashes texts, which must include everything that the query's results depend on.
func NewScope(texts ...string) Scope {
	var b []byte
	for _, text := range texts {
		b = append(binary.AppendUvarint(b, uint64(len(text))), text...)
	}
	return sha256.Sum256(b)
}

// ID returns the lookup ID for a changed row. stamp must identify the row's commit on the server; see changes.Change.
func (s Scope) ID(stamp uint64, row [][]byte) ID {
	sum := sha256.Sum256(appendRow(binary.AppendUvarint(s[:], stamp), row))
	return ID(sum[:len(ID{})])
}

// Result holds the keys that a query found for a group of changed rows.
type Result struct {
	Origin    int
	IDs       []ID
	Wildcards [][][]byte // each key's wildcard values, with nil for NULL
	All       bool       // any key may be affected
}

// MaxBytes limits Result.Bytes. A larger result is not shared.
const MaxBytes = 4 << 20

// Overheads for Result.Bytes.
const (
	resultBytes = 64
	idBytes     = 56 // including its entry in a Buffer
	sliceBytes  = 24
)

// Bytes estimates the memory of the result.
func (r *Result) Bytes() int {
	n := resultBytes + len(r.IDs)*idBytes + len(r.Wildcards)*sliceBytes
	for _, row := range r.Wildcards {
		for _, value := range row {
			n += sliceBytes + len(value)
		}
	}
	return n
}

// Frame encodes the result.
func (r *Result) Frame() []byte {
	var all byte
	if r.All {
		all = 1
	}
	b := append(binary.AppendUvarint(nil, uint64(r.Origin)), all)
	b = binary.AppendUvarint(b, uint64(len(r.IDs)))
	for _, id := range r.IDs {
		b = append(b, id[:]...)
	}
	b = binary.AppendUvarint(b, uint64(len(r.Wildcards)))
	for _, row := range r.Wildcards {
		b = appendRow(b, row)
	}
	return b
}

func appendRow(b []byte, row [][]byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(row)))
	for _, value := range row {
		if value == nil {
			b = append(b, 0)
		} else {
			b = append(binary.AppendUvarint(b, uint64(len(value)+1)), value...)
		}
	}
	return b
}

var errFrame = errors.New("the result of a lookup is damaged")

// Parse decodes a frame. The result aliases the frame's memory.
func Parse(frame []byte) (*Result, error) {
	if len(frame) > MaxBytes {
		return nil, errFrame
	}
	f := fields{binreader.At(frame)}
	r := &Result{Origin: int(f.UpTo(MaxBytes)), All: f.UpTo(MaxBytes) != 0}
	for ids := f.Take(f.UpTo(MaxBytes) * uint64(len(ID{}))); len(ids) > 0; ids = ids[len(ID{}):] {
		r.IDs = append(r.IDs, ID(ids))
	}
	for left := f.UpTo(MaxBytes); left > 0 && !f.Bad; left-- {
		r.Wildcards = append(r.Wildcards, f.row())
	}
	if !f.Done() {
		return nil, errFrame
	}
	return r, nil
}

// fields reads a frame.
type fields struct{ binreader.Cursor }

func (f *fields) row() (row [][]byte) {
	for left := f.UpTo(MaxBytes); left > 0 && !f.Bad; left-- {
		var value []byte
		if n := f.UpTo(MaxBytes); n > 0 {
			value = f.Take(n - 1)
		}
		row = append(row, value)
	}
	return row
}
