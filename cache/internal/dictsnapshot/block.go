package dictsnapshot

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"duva/cache/internal/dictcodec"
	"duva/persist/rdb"
)

// BlockVersion is the version of the format of blocks.
const BlockVersion = 1

// BlockKind says what a block contains. Only Records holds data. The other kinds are hints, so a reader ignores those
// that it doesn't know or can't use.
type BlockKind uint8

// The kinds of blocks. Their numbers are part of the format.
const (
	Records BlockKind = iota
	Placement
	Model
	History
)

// Limits of the format. They bound the memory and the time that one block can demand.
const (
	MaxKey          = 1024    // bytes of a record's key
	maxRawBytes     = 4 << 20 // total raw length of a block's values
	maxDictionaries = 256
)

// The flags of a record. The two lowest bits are its Form.
const (
	formMask = 3

	hasDeadline  = 1 << 2
	hasIdle      = 1 << 3
	hasFrequency = 1 << 4
	hasAge       = 1 << 5
	converted    = 1 << 6
	compressed   = 1 << 7
)

var errRecord = errors.New("a record is malformed")

// Block is the content of an item of type rdb.TypeBlock.
type Block struct {
	Kind BlockKind

	// Shards and Shard say that the writer had that many shards, and that all keys belong to the same one. Shards is 0
	// if that is unknown. In a History block, they refer to shard actors instead.
	Shards, Shard int

	Policy int // version of the eviction policy's stored state, or 0 if the block has none
	Count  int // number of records

	Dictionaries []*dictcodec.Dictionary
	Body         []byte
}

// appendHeader appends the fields that go between the block's head and its body.
func (b *Block) appendHeader(dst []byte) []byte {
	for _, n := range [...]int{BlockVersion, int(b.Kind), b.Shards, b.Shard, b.Policy, b.Count} {
		dst = binary.AppendUvarint(dst, uint64(n))
	}
	return dst
}

// Block returns the head and the header of a block. They are valid until the next call.
func (w *Writer) Block(b *Block) []byte {
	w.head = b.appendHeader(w.Head(b.Dictionaries))
	return w.head
}

// Block parses the value of an item of type rdb.TypeBlock. The body aliases value.
func (r *Reader) Block(value []byte) (b Block, err error) {
	var in input
	if b.Dictionaries, in.rest, err = r.Head(nil, value); err != nil {
		return Block{}, err
	}
	if version := in.number(math.MaxInt); version != BlockVersion {
		return Block{}, fmt.Errorf("its format has version %d, and this release reads version %d", version, BlockVersion)
	}
	b.Kind, b.Shards = BlockKind(in.number(math.MaxUint8)), in.number(math.MaxInt32)
	b.Shard, b.Policy = in.number(max(0, b.Shards-1)), in.number(math.MaxInt32)
	b.Count = in.number(len(in.rest))
	b.Body = in.rest
	if in.failed || len(b.Dictionaries) > maxDictionaries || b.Kind != Records && b.Count > 0 {
		return Block{}, errLength
	}
	return b, nil
}

// Record is a key with its value.
type Record struct {
	Key      []byte
	Deadline int64 // Unix milliseconds, or 0

	Form      Form // String, or if the piece is compressed, also Document or SmallHash
	Piece          // never Edited
	Number    int  // the index of a compressed piece's dictionary in Block.Dictionaries
	Converted bool // OBJECT ENCODING reports the encoding for a large value

	Use   rdb.Use
	Class uint8 // what else the eviction policy knows, if Use.HasTicks; see Block.Policy
}

func flag(set bool, bit byte) byte {
	if set {
		return bit
	}
	return 0
}

// Add appends a record to the block.
func (b *Block) Add(r *Record) {
	dst := append(b.Body, byte(r.Form)|flag(r.Deadline != 0, hasDeadline)|flag(r.Use.HasIdle, hasIdle)|
		flag(r.Use.HasFreq, hasFrequency)|flag(r.Use.HasTicks, hasAge)|flag(r.Converted, converted)|
		flag(r.Compressed, compressed))
	if r.Deadline != 0 {
		dst = binary.LittleEndian.AppendUint64(dst, uint64(r.Deadline))
	}
	if r.Use.HasIdle {
		dst = binary.AppendUvarint(dst, uint64(min(r.Use.Idle, math.MaxInt32)))
	}
	if r.Use.HasFreq {
		dst = append(dst, r.Use.Freq)
	}
	if r.Use.HasTicks {
		dst = append(dst, byte(r.Use.Ticks), byte(r.Use.Ticks>>8), r.Class)
	}
	if r.Compressed {
		dst = binary.AppendUvarint(append(dst, byte(r.Number)), uint64(r.RawLength))
	}
	dst = binary.AppendUvarint(dst, uint64(len(r.Key)))
	dst = binary.AppendUvarint(dst, uint64(len(r.Bytes)))
	b.Body = append(append(dst, r.Key...), r.Bytes...)
	b.Count++
}

// RecordReader visits the records of a block. It checks their structure, but not their compressed bytes; see
// Piece.Check.
type RecordReader struct {
	in           input
	dictionaries []*dictcodec.Dictionary
	left         int
	rawBytes     int
}

// Records returns a reader of the block's records. A hint has none.
func (b *Block) Records() RecordReader {
	if b.Kind != Records {
		return RecordReader{}
	}
	return RecordReader{in: input{rest: b.Body}, dictionaries: b.Dictionaries, left: b.Count}
}

// Next reads the next record into r, which then aliases the block. It returns false at the end, and after an error.
func (rr *RecordReader) Next(r *Record) bool {
	in := &rr.in
	if rr.left == 0 || in.failed {
		return false
	}
	flags := in.byte()
	r.Form, r.Converted, r.Compressed = Form(flags&formMask), flags&converted != 0, flags&compressed != 0
	r.Deadline, r.Class, r.Dictionary = 0, 0, nil
	r.Use = rdb.Use{HasIdle: flags&hasIdle != 0, HasFreq: flags&hasFrequency != 0, HasTicks: flags&hasAge != 0}
	if flags&hasDeadline != 0 {
		r.Deadline = int64(in.uint64())
	}
	if r.Use.HasIdle {
		r.Use.Idle = uint32(in.number(math.MaxInt32))
	}
	if r.Use.HasFreq {
		r.Use.Freq = in.byte()
	}
	if r.Use.HasTicks {
		r.Use.Ticks, r.Class = uint16(in.byte())|uint16(in.byte())<<8, in.byte()
	}
	if r.Compressed {
		if r.Number, r.RawLength = int(in.byte()), in.number(longestCompressed); r.Number < len(rr.dictionaries) {
			r.Dictionary = rr.dictionaries[r.Number]
		}
	}
	keyLength, length := in.number(MaxKey), in.number(maxRawBytes)
	r.Key, r.Bytes = in.bytes(keyLength), in.bytes(length)
	valid := r.Form == String && !r.Converted
	if r.Compressed {
		valid = (valid || r.Form == Document && !r.Converted || r.Form == SmallHash) &&
			r.Dictionary != nil && r.RawLength > 0 && length > 0
	} else {
		r.RawLength = length
	}
	rr.left, rr.rawBytes = rr.left-1, rr.rawBytes+r.RawLength
	in.failed = in.failed || !valid || r.Deadline < 0 || rr.rawBytes > maxRawBytes
	return !in.failed
}

// Unread returns up to n of the bytes that Next will read next.
func (rr *RecordReader) Unread(n int) []byte { return rr.in.rest[:min(n, len(rr.in.rest))] }

// Err returns an error unless Next has read the whole block.
func (rr *RecordReader) Err() error {
	if rr.in.failed || len(rr.in.rest) > 0 {
		return errRecord
	}
	return nil
}
