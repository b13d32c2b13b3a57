package dictsnapshot

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"duva/cache/compress/dictcodec"
	"duva/persist/binreader"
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
	Spare
)

// Limits of the format. They bound the memory and the time that one block can demand.
const (
	MaxKey          = 1024      // bytes of a record's key
	MaxBytes        = 1<<21 - 1 // bytes of a record's value
	maxIdle         = 1<<24 - 1 // seconds; a longer idle time is reduced to this
	maxRawBytes     = 4 << 20   // total raw length of a block's values
	maxDictionaries = 256
)

const (
	keyBits       = 11 // width of a record's key length
	longestHeader = 24 // bytes of a record before its key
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

	// Shards and Shard say that the writer had that many shards, and that all keys belong to the same one. The shards
	// are equal ranges of slots. Shards is 0 if that is unknown. In a History block, both refer to shard actors instead.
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
	var in binreader.Cursor
	if b.Dictionaries, in.Rest, err = r.Head(nil, value); err != nil {
		return Block{}, err
	}
	if version := in.Int(math.MaxInt); version != BlockVersion {
		return Block{}, fmt.Errorf("its format has version %d, and this release reads version %d", version, BlockVersion)
	}
	b.Kind, b.Shards = BlockKind(in.Int(math.MaxUint8)), in.Int(math.MaxInt32)
	b.Shard, b.Policy = in.Int(max(0, b.Shards-1)), in.Int(math.MaxInt32)
	b.Count = in.Int(len(in.Rest))
	b.Body = in.Rest
	if in.Bad || len(b.Dictionaries) > maxDictionaries || b.Kind != Records && b.Count > 0 {
		return Block{}, errLength
	}
	if b.Kind == Spare {
		r.useSpare(b.Body)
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

// Add appends a record to the block. Its Bytes must not be longer than MaxBytes.
func (b *Block) Add(r *Record) {
	le, use := binary.LittleEndian, &r.Use
	dst := append(b.Body, byte(r.Form)|flag(r.Deadline != 0, hasDeadline)|flag(use.HasIdle, hasIdle)|
		flag(use.HasFreq, hasFrequency)|flag(use.HasTicks, hasAge)|flag(r.Converted, converted)|
		flag(r.Compressed, compressed))
	dst = le.AppendUint32(dst, uint32(len(r.Bytes)<<keyBits|len(r.Key)))
	if r.Compressed {
		dst = le.AppendUint32(dst, uint32(r.RawLength<<8|r.Number))
	}
	if r.Deadline != 0 {
		dst = le.AppendUint64(dst, uint64(r.Deadline))
	}
	if use.HasIdle || use.HasFreq {
		dst = le.AppendUint32(dst, min(use.Idle, maxIdle)<<8|uint32(use.Freq))
	}
	if use.HasTicks {
		dst = append(le.AppendUint16(dst, use.Ticks), r.Class)
	}
	b.Body = append(append(dst, r.Key...), r.Bytes...)
	b.Count++
}

// RecordReader visits the records of a block. It checks their structure, but not their compressed bytes; see
// Piece.Check.
type RecordReader struct {
	rest         []byte
	dictionaries []*dictcodec.Dictionary
	left         int
	rawBytes     int
	failed       bool
}

// Records returns a reader of the block's records. A hint has none.
func (b *Block) Records() RecordReader {
	if b.Kind != Records {
		return RecordReader{}
	}
	return RecordReader{rest: b.Body, dictionaries: b.Dictionaries, left: b.Count}
}

// Next reads the next record into r, which then aliases the block. It returns false at the end, and after an error.
func (rr *RecordReader) Next(r *Record) bool {
	if rr.left == 0 || rr.failed {
		return false
	}
	// With a header of the greatest length, one check at the end replaces a check for each field.
	le, header := binary.LittleEndian, rr.rest
	if len(header) < longestHeader {
		var padded [longestHeader]byte
		copy(padded[:], header)
		header = padded[:]
	}
	flags, lengths, at := header[0], int(le.Uint32(header[1:])), 5
	keyLength, length := lengths&(1<<keyBits-1), lengths>>keyBits&MaxBytes
	r.Form, r.Converted, r.Compressed = Form(flags&formMask), flags&converted != 0, flags&compressed != 0
	r.RawLength, r.Deadline, r.Class, r.Use = length, 0, 0, rdb.Use{}
	valid := r.Form == String && !r.Converted
	if r.Compressed {
		r.Number, r.RawLength, at = int(header[at]), int(le.Uint32(header[at:])>>8), at+4
		valid = (valid || r.Form == Document && !r.Converted || r.Form == SmallHash) && length > 0 &&
			r.RawLength > 0 && r.RawLength <= longestCompressed &&
			r.Number < len(rr.dictionaries) && rr.dictionaries[r.Number] != nil
	}
	if flags&hasDeadline != 0 {
		r.Deadline, at = int64(le.Uint64(header[at:])), at+8
	}
	if flags&(hasIdle|hasFrequency) != 0 {
		r.Use.HasIdle, r.Use.HasFreq = flags&hasIdle != 0, flags&hasFrequency != 0
		r.Use.Freq, r.Use.Idle, at = header[at], le.Uint32(header[at:])>>8, at+4
	}
	if flags&hasAge != 0 {
		r.Use.HasTicks, r.Use.Ticks, r.Class, at = true, le.Uint16(header[at:]), header[at+2], at+3
	}
	rr.left, rr.rawBytes = rr.left-1, rr.rawBytes+r.RawLength
	value, end := at+keyLength, at+keyLength+length
	if !valid || keyLength > MaxKey || end > len(rr.rest) || r.Deadline < 0 || rr.rawBytes > maxRawBytes {
		rr.failed = true
		return false
	}
	r.Key, r.Bytes, rr.rest = rr.rest[at:value:value], rr.rest[value:end:end], rr.rest[end:]
	if r.Dictionary = nil; r.Compressed {
		r.Dictionary = rr.dictionaries[r.Number]
	}
	return true
}

// Unread returns up to n of the bytes that Next will read next.
func (rr *RecordReader) Unread(n int) []byte { return rr.rest[:min(n, len(rr.rest))] }

// Err returns an error unless Next has read the whole block.
func (rr *RecordReader) Err() error {
	if rr.failed || len(rr.rest) > 0 {
		return errRecord
	}
	return nil
}
