package dictsnapshot

import (
	"encoding/binary"

	"duva/persist/binreader"
)

// A block lists all dictionaries of its shard actor, and is unreadable without any one of them. If the item that
// defines a dictionary were its only copy, damage to that item would cost all later blocks. So a file with blocks has
// a second copy of each dictionary, in a block of the kind Spare.

// NextSpare returns the Spare block for a dictionary that is in the file only once, if there is such a dictionary.
func (w *Writer) NextSpare() (_ Block, ok bool) {
	if len(w.single) == 0 {
		return Block{}, false
	}
	d := w.single[0]
	w.single = w.single[1:]
	return Block{Kind: Spare, Body: d.Append(binary.AppendUvarint(nil, uint64(w.numbers[d])))}, true
}

// useSpare defines the dictionary in the body of a Spare block, if its first copy was in a skipped item.
func (r *Reader) useSpare(body []byte) {
	in := binreader.At(body)
	number := in.Int(len(r.inFile) + r.gap)
	if !in.Bad && number > 0 && (number > len(r.inFile) || r.inFile[number-1] == nil) {
		_ = r.define(number, in.Rest) // after an error, the values that need the dictionary report that it is missing
	}
}
