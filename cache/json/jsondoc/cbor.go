package jsondoc

import (
	"fmt"
	"math"
	"slices"
	"strconv"
)

// Redis 8.8 serializes a document as CBOR (RFC 8949) with definite lengths. An array of numbers may be encoded as a
// typed array: a tag followed by a byte string (RFC 8746). Source: RedisJSON/ijson, src/cbor.rs.

// The major types, which are the upper three bits of the first byte of an item.
const (
	cborUnsigned = iota
	cborNegative
	cborBytes
	cborText
	cborArray
	cborMap
	cborTag
	cborSimple // also floats
)

// packing is the element type of a typed array. Elements are little-endian.
type packing struct {
	kind byte // 'u'nsigned, 'i'nteger, 'f'loat or 'b'float16
	size int
}

var packings = map[uint64]packing{
	64: {'u', 1}, 69: {'u', 2}, 70: {'u', 4}, 71: {'u', 8},
	72: {'i', 1}, 77: {'i', 2}, 78: {'i', 4}, 79: {'i', 8},
	84: {'f', 2}, 85: {'f', 4}, 86: {'f', 8}, 1 << 16: {'b', 2},
}

var cborConstants = map[uint64]string{20: "false", 21: "true", 22: "null"}

// FromCBOR is like Compact, but for a CBOR document. It stops as soon as the output exceeds MaxBytes or MaxDepth.
func (w *Workspace) FromCBOR(dst, item []byte) (Value, error) {
	d := cborDecoder{rest: item, size: len(item), pause: w.Pause}
	d.item(0)
	if len(d.rest) > 0 {
		d.damaged("bytes follow the document")
	}
	if d.err != nil {
		return nil, d.err
	}
	return w.Compact(dst, d.text)
}

// cborDecoder converts CBOR to JSON text. After the first error it skips to the end of its input.
type cborDecoder struct {
	rest   []byte
	size   int // length of the whole input
	text   []byte
	pause  func()
	paused int // the length of text at the last pause
	err    error
}

// cborSlice is the length of the text that the decoder writes between two pauses.
const cborSlice = SliceEffort / 8

func (d *cborDecoder) fail(err error) {
	if d.err == nil {
		d.err, d.rest = err, nil
	}
}

func (d *cborDecoder) damaged(reason string) {
	d.fail(fmt.Errorf("the CBOR of the JSON document is damaged before offset %d: %s", d.size-len(d.rest), reason))
}

// proceed enforces MaxBytes, pauses if a pause is due, and reports whether decoding may continue.
func (d *cborDecoder) proceed() bool {
	if len(d.text) > MaxBytes {
		d.fail(ErrTooLarge)
	}
	if d.pause != nil && len(d.text) > d.paused+cborSlice {
		d.paused = len(d.text)
		d.pause()
	}
	return d.err == nil
}

func (d *cborDecoder) take(n uint64) (b []byte) {
	if n > uint64(len(d.rest)) {
		d.damaged("it ends too early")
		return nil
	}
	b, d.rest = d.rest[:n], d.rest[n:]
	return b
}

// head reads the major type and the argument of an item. size is the number of extra bytes that the argument takes.
func (d *cborDecoder) head() (major byte, n uint64, size int) {
	first := d.take(1)
	switch {
	case first == nil:
		return 0, 0, 0
	case first[0]&31 < 24:
		return first[0] >> 5, uint64(first[0] & 31), 0
	case first[0]&31 > 27:
		d.damaged("a length is not definite")
		return 0, 0, 0
	}
	size = 1 << (first[0]&31 - 24)
	for _, b := range d.take(uint64(size)) {
		n = n<<8 | uint64(b)
	}
	return first[0] >> 5, n, size
}

// content reads a byte or text string, which must have the major type want.
func (d *cborDecoder) content(want byte) []byte {
	major, n, _ := d.head()
	if major != want {
		d.damaged("expected the name of a member, or the bytes of a typed array")
	}
	return d.take(n)
}

func (d *cborDecoder) item(depth int) {
	switch major, n, size := d.head(); {
	case depth > MaxDepth:
		d.fail(ErrTooDeep)
	case major == cborUnsigned:
		d.number(packing{'u', 8}, n)
	case major == cborNegative && n <= math.MaxInt64:
		d.number(packing{'i', 8}, ^n)
	case major == cborText:
		d.string(d.take(n))
	case major == cborArray:
		d.list("[]", n, func() { d.item(depth + 1) })
	case major == cborMap:
		d.list("{}", n, func() {
			d.string(d.content(cborText))
			d.text = append(d.text, ':')
			d.item(depth + 1)
		})
	case major == cborTag && packings[n].size > 0:
		d.typedArray(packings[n], d.content(cborBytes))
	case major == cborSimple && size >= 2:
		d.number(packing{'f', size}, n)
	case major == cborSimple && cborConstants[n] != "":
		d.text = append(d.text, cborConstants[n]...)
	default:
		d.damaged(fmt.Sprintf("JSON has no value for the major type %d with the argument %d", major, n))
	}
}

func (d *cborDecoder) list(brackets string, n uint64, element func()) {
	d.text = append(d.text, brackets[0])
	for i := uint64(0); i < n && d.proceed(); i++ {
		if i > 0 {
			d.text = append(d.text, ',')
		}
		element()
	}
	d.text = append(d.text, brackets[1])
}

// string writes a JSON string in chunks, because escaping can make it six times as long.
func (d *cborDecoder) string(text []byte) {
	d.text = append(d.text, '"')
	for piece := range slices.Chunk(text, cborSlice) {
		from := len(d.text)
		quoted := AppendString(d.text, piece)
		d.text = append(quoted[:from], quoted[from+1:len(quoted)-1]...)
		if !d.proceed() {
			return
		}
	}
	d.text = append(d.text, '"')
}

func (d *cborDecoder) typedArray(p packing, elements []byte) {
	if len(elements)%p.size != 0 {
		d.damaged("a typed array ends within an element")
	}
	d.list("[]", uint64(len(elements)/p.size), func() {
		var bits uint64
		for i, b := range elements[:p.size] {
			bits |= uint64(b) << (8 * i)
		}
		elements = elements[p.size:]
		d.number(p, bits)
	})
}

func (d *cborDecoder) number(p packing, bits uint64) {
	switch unused := 64 - 8*p.size; p.kind {
	case 'u':
		d.text = strconv.AppendUint(d.text, bits, 10)
	case 'i':
		d.text = strconv.AppendInt(d.text, int64(bits)<<unused>>unused, 10)
	default:
		var err error
		d.text, err = appendFloat(d.text, p.float(bits))
		if err != nil {
			d.damaged("a number is not finite")
		}
	}
}

func (p packing) float(bits uint64) float64 {
	switch {
	case p.size == 8:
		return math.Float64frombits(bits)
	case p.size == 4:
		return float64(math.Float32frombits(uint32(bits)))
	case p.kind == 'b':
		return float64(math.Float32frombits(uint32(bits) << 16))
	case bits&0x7c00 == 0x7c00:
		return math.NaN()
	}
	// Half precision: move the bits into a float64, and multiply to correct the exponent bias.
	return math.Float64frombits(bits>>15<<63|bits&0x7fff<<42) * 0x1p1008
}
