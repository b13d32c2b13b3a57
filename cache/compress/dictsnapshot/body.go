package dictsnapshot

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"duva/cache/compress/dictcodec"
	"duva/persist/binreader"
)

// Form says how to interpret a value's pieces.
type Form uint8

// The forms. Their numbers are part of the format.
const (
	String Form = iota
	Document
	SmallHash
	List
	LargeHash
	EditedString
)

// HasLeaves reports whether a value of this form is a large container, which has a piece for each leaf and may span
// several RDB items.
func (f Form) HasLeaves() bool { return f == List || f == LargeHash }

// longestCompressed is the maximum raw length of a compressed piece. It limits how much memory decoding one can
// require.
const longestCompressed = 1<<21 - 1

var errLength = errors.New("a length is out of range")

// Piece is a whole value, or a leaf of a large container.
type Piece struct {
	Dictionary *dictcodec.Dictionary // may be nil if the piece is raw
	Bytes      []byte
	RawLength  int
	Compressed bool
	Edited     bool // Bytes is a dictcodec.Edited
}

// Codec is a dictcodec.Dictionary or a dictcodec.WithEdits.
type Codec interface {
	Pack(value []byte) []byte
	Unpack(dst, packed []byte, length int) []byte
	Check(src []byte, rawLength int) (compressed []byte, ok bool)
}

// Codec returns the codec for a compressed piece's bytes.
func (p *Piece) Codec() Codec {
	if p.Edited {
		return dictcodec.WithEdits{Dictionary: p.Dictionary}
	}
	return p.Dictionary
}

// AppendBody appends the start of a body. rank is the index of the body's first element in its container, or 0 for
// other values. The caller must append the pieces next.
func AppendBody(b []byte, form Form, rank int) []byte {
	return binary.AppendUvarint(append(b, byte(form)), uint64(rank))
}

// Append appends the piece to a body.
func (p *Piece) Append(b []byte) []byte {
	length := 0
	if p.Compressed {
		length = len(p.Bytes)
	}
	b = binary.AppendUvarint(b, uint64(p.RawLength))
	b = binary.AppendUvarint(b, uint64(length))
	return append(b, p.Bytes...)
}

// Body reads an item's pieces.
type Body struct {
	Form Form
	Rank int

	in           binreader.Cursor
	dictionaries []*dictcodec.Dictionary
}

// OpenBody starts reading a body that has one piece for each element of dictionaries.
func OpenBody(b []byte, dictionaries []*dictcodec.Dictionary) (Body, error) {
	body := Body{in: binreader.At(b), dictionaries: dictionaries}
	body.Form = Form(body.in.Int(int(EditedString)))
	body.Rank = body.in.Int(math.MaxInt)
	if body.in.Bad {
		return Body{}, errors.New("the form or the rank is out of range")
	}
	isSingle := len(dictionaries) == 1 && body.Rank == 0
	if len(dictionaries) == 0 || !body.Form.HasLeaves() && !isSingle {
		return Body{}, fmt.Errorf("form %d cannot have %d pieces from rank %d", body.Form, len(dictionaries), body.Rank)
	}
	return body, nil
}

// More reports whether there is another piece.
func (b *Body) More() bool { return len(b.dictionaries) > 0 }

// Next returns the next piece. A compressed piece is validated, so it is guaranteed to decode.
func (b *Body) Next() (Piece, error) {
	p := b.next()
	if b.in.Bad || p.RawLength == 0 || !b.More() && len(b.in.Rest) > 0 {
		return Piece{}, errLength
	}
	if !p.Compressed {
		return p, nil
	}
	err := p.Check()
	return p, err
}

// Check validates a compressed piece, so that it is guaranteed to decode. It also removes the padding.
func (p *Piece) Check() error {
	if p.Dictionary == nil {
		return errors.New("compressed bytes have no dictionary")
	}
	var ok bool
	if p.Bytes, ok = p.Codec().Check(p.Bytes, p.RawLength); !ok {
		return errors.New("compressed bytes do not suit their dictionary")
	}
	return nil
}

func (b *Body) next() Piece {
	p := Piece{Dictionary: b.dictionaries[0], RawLength: b.in.Int(math.MaxInt)}
	b.dictionaries = b.dictionaries[1:]
	length := b.in.Int(math.MaxInt)
	p.Compressed = length > 0
	p.Edited = p.Compressed && b.Form == EditedString
	if !p.Compressed {
		length = p.RawLength
	} else if p.RawLength > longestCompressed {
		b.in.Fail()
	}
	p.Bytes = b.in.Take(uint64(length))
	return p
}

// RawBytes returns the total raw length of the remaining pieces, up to the first invalid one.
func (b Body) RawBytes() (n int) {
	for b.More() {
		if p := b.next(); !b.in.Bad {
			n += p.RawLength
		}
	}
	return n
}
