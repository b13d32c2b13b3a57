package dictcodec

import (
	"encoding/binary"
	"math/bits"
	"unsafe"
)

// MaxText is the size of the largest text of a dictionary.
const MaxText = 64 << 10

const (
	codeBits = 12 // of the longest code

	shortestMatch = 4
	shortMatch    = 32 // the longest match whose code states its length
	mediumBits    = 7
	longBits      = 12
	longestMatch  = shortestMatch + 1<<longBits - 1
	longestPhrase = mediumLength - 1

	// The symbols are the bytes, then the lengths of each source, and then the phrases.
	byteSymbols   = 256
	lengthSymbols = shortMatch - shortestMatch + 3
	sources       = 4 // the text, and three ranges of distances
	firstPhrase   = byteSymbols + sources*lengthSymbols
	mostPhrases   = 1024
	phraseBits    = 13 // of their hash table
)

// Dictionary never changes after Train or Parse, so all goroutines can share it.
type Dictionary struct {
	text     []byte // ends with Slack bytes that no symbol needs
	searched []byte // the part of text in which the encoder finds matches
	widths   [sources]uint8
	loaded   bool

	short, long []uint16 // positions in the text, by the hash of their first 4 and 8 bytes
	shift       uint8    // turns a hash into an index of these

	symbols []symbol
	phrases [1 << phraseBits]uint16 // symbols by the hash of their phrase
	steps   [1 << codeBits]step     // by the next bits of a compressed value
}

type symbol struct {
	phrase phrase
	code   uint16
	bits   uint8
}

// phrase is a position in the text above a length of 8 bits. If the length is 2, it has the two bytes instead.
type phrase uint32

func phraseOf(position, length int) phrase { return phrase(position<<8 | length) }
func pairOf(b []byte) phrase               { return phraseOf(int(b[0])<<8|int(b[1]), 2) }

func (p phrase) position() int { return int(p >> 8) }
func (p phrase) length() int   { return int(p & 0xff) }
func (p phrase) slot() uint64  { return hash(uint64(p)) >> (64 - phraseBits) }

// newDictionary returns a dictionary that can find matches in some pieces of samples. It has no phrases or codes yet.
func newDictionary(pieces []byte) *Dictionary {
	d := &Dictionary{symbols: make([]symbol, firstPhrase, firstPhrase+mostPhrases)}
	d.text = make([]byte, byteSymbols, byteSymbols+len(pieces)+2*mostPhrases+Slack)
	for i := range d.text {
		d.text[i] = byte(i)
	}
	d.text = append(d.text, pieces...)
	d.searched = d.text

	width := uint8(bits.Len(uint(len(d.text) - 1)))
	d.widths, d.shift = [sources]uint8{width, 8, 11, 16}, 64-(width-1)
	d.short, d.long = make([]uint16, 1<<(width-1)), make([]uint16, 1<<(width-1))
	for i := len(d.text) - 8; i >= byteSymbols; i-- { // backwards, so that the most useful pieces keep their slots
		word := load(d.text, i)
		d.short[hash(word<<32)>>d.shift], d.long[hash(word)>>d.shift] = uint16(i), uint16(i)
	}
	return d
}

// Bytes returns the memory of the dictionary.
func (d *Dictionary) Bytes() int {
	return int(unsafe.Sizeof(*d)) + cap(d.text) + 2*(len(d.short)+len(d.long)) + 8*cap(d.symbols)
}

// symbolOf returns the symbol of a phrase, and reports whether it has one.
func (d *Dictionary) symbolOf(p phrase) (int, bool) {
	s := int(d.phrases[p.slot()])
	return s, d.symbols[s].phrase == p
}

func load(b []byte, at int) uint64 { return binary.LittleEndian.Uint64(b[at : at+8]) }

func hash(word uint64) uint64 { return word * 0x9E3779B97F4A7C15 }
