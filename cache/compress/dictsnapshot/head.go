package dictsnapshot

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"weak"

	"duva/cache/compress/dictcodec"
	"duva/persist/binreader"
)

// Version is the version of the format.
const Version = 1

// Writer writes the heads of one file's compressed values. A head lists the dictionaries that a value uses. The zero
// value is ready to use.
type Writer struct {
	numbers map[*dictcodec.Dictionary]int
	head    []byte
	single  []*dictcodec.Dictionary // are in the file only once so far; see NextSpare
}

// Head returns the head for pieces with these dictionaries. It is valid until the next call.
func (w *Writer) Head(dictionaries []*dictcodec.Dictionary) []byte {
	if w.numbers == nil {
		w.numbers = map[*dictcodec.Dictionary]int{nil: 0}
	}
	b := binary.AppendUvarint(append(w.head[:0], Version), uint64(len(dictionaries)))
	for _, d := range dictionaries {
		if number, ok := w.numbers[d]; ok {
			b = binary.AppendUvarint(b, uint64(number))
			continue
		}
		number, text := len(w.numbers), d.Append(nil)
		w.numbers[d], w.single = number, append(w.single, d)
		b = binary.AppendUvarint(b, uint64(number))
		b = append(binary.AppendUvarint(b, uint64(len(text))), text...)
	}
	w.head = b
	return b
}

// Reader reads the heads from a sequence of files. Identical dictionaries in different files are deduplicated. The zero
// value is ready to use.
type Reader struct {
	inFile []*dictcodec.Dictionary // the current file's dictionaries; nil for those defined in skipped items
	// gap is an upper bound on the number of dictionaries that skipped items may have defined.
	gap   int
	known map[[sha256.Size]byte]weak.Pointer[dictcodec.Dictionary] // weak, so that retired ones are freed
}

// Head parses a value's head. It appends the dictionary for each piece to dst, and also returns the body.
func (r *Reader) Head(dst []*dictcodec.Dictionary, value []byte) (_ []*dictcodec.Dictionary, body []byte, err error) {
	in := binreader.At(value)
	if version := in.Int(math.MaxInt); version != Version {
		return nil, nil, fmt.Errorf("its format has version %d, and this release reads version %d", version, Version)
	}
	for range in.Int(len(value)) {
		number := in.Int(len(r.inFile) + r.gap + 1)
		skipped := 0 < number && number <= len(r.inFile) && r.inFile[number-1] == nil
		if in.Bad || skipped {
			return nil, nil, errors.New("its dictionary is not in the file")
		}
		if number > len(r.inFile) {
			if err := r.define(number, in.Prefixed()); err != nil {
				return nil, nil, err
			}
		}
		if number == 0 {
			dst = append(dst, nil)
		} else {
			dst = append(dst, r.inFile[number-1])
		}
	}
	if in.Bad {
		return nil, nil, errLength
	}
	return dst, in.Rest, nil
}

// maxSkipped limits the number of consecutive dictionaries in skipped items. If there are more, the later dictionaries
// are lost too.
const maxSkipped = 256

// Skip records that an item's head was not read. Head then accepts a gap in the dictionary numbers, and fails for
// values that need a dictionary that the skipped item defined.
func (r *Reader) Skip() { r.gap = maxSkipped }

// define sets one of the file's dictionaries.
func (r *Reader) define(number int, text []byte) (err error) {
	sum := sha256.Sum256(text)
	d := r.known[sum].Value()
	if d == nil {
		if d, err = dictcodec.Parse(text); err != nil {
			return err
		}
		r.makeKnown()
		r.known[sum] = weak.Make(d)
	}
	r.inFile = append(r.inFile, make([]*dictcodec.Dictionary, max(0, number-len(r.inFile)))...)
	r.inFile[number-1] = d
	return nil
}

func (r *Reader) makeKnown() {
	if r.known == nil {
		r.known = map[[sha256.Size]byte]weak.Pointer[dictcodec.Dictionary]{}
	}
}

// Sibling returns a Reader for another file, which shares identical dictionaries with r. The two must not be used
// concurrently.
func (r *Reader) Sibling() Reader {
	r.makeKnown()
	return Reader{known: r.known}
}

// EndFile prepares the Reader for another file.
func (r *Reader) EndFile() {
	r.inFile, r.gap = nil, 0
	maps.DeleteFunc(r.known, func(_ [sha256.Size]byte, p weak.Pointer[dictcodec.Dictionary]) bool {
		return p.Value() == nil
	})
}
