package dictcodec

import (
	"encoding/binary"
	"math/bits"
	"unsafe"
)

// MaxText is the maximum size of a dictionary's text, which is the content that matches copy from.
const MaxText = 64 << 10

const (
	codeBits = 12 // length of the longest code

	shortestMatch = 4
	shortMatch    = 32 // the longest match whose length is implied by its code
	mediumBits    = 7
	longBits      = 12
	longestMatch  = shortestMatch + 1<<longBits - 1
	longestPhrase = mediumLength - 1

	// Symbols are numbered in this order: literal bytes, then one symbol for each source and length of a copy, then
	// phrases.
	byteSymbols   = 256
	lengthSymbols = shortMatch - shortestMatch + 3
	// A copy's source is either the text, or earlier bytes of the value in one of three ranges of distance.
	sources     = 4
	firstPhrase = byteSymbols + sources*lengthSymbols
	maxPhrases  = 1024
	phraseBits  = 13 // log2 of the size of the phrase hash table

	// tableBits limits the size of the tables short and long, so that those of several dictionaries fit in the L2 cache.
	// One more bit would make the values of the largest dictionaries about 1.5% smaller.
	tableBits = 14
)

// Dictionary is a trained compression dictionary. It is immutable once Train or Parse returns, and safe for concurrent
// use.
type Dictionary struct {
	text     []byte // ends with Slack bytes of padding
	searched []byte // the part of text that the encoder searches for matches
	widths   [sources]uint8
	loaded   bool

	short, long []uint16 // positions in text, indexed by the hash of the 4 or 8 bytes there
	shift       uint8    // turns a hash into an index into short and long

	symbols []symbol
	phrases [1 << phraseBits]uint16 // symbol numbers, indexed by the hash of the phrase
	steps   [1 << codeBits]step     // decoding table, indexed by the next input bits
}

type symbol struct {
	phrase phrase
	code   uint16
	bits   uint8
}

// phrase is a frequent substring of the text that has its own symbol. It packs a position in the text above an 8-bit
// length. If the length is 2, it holds the two bytes instead of a position.
type phrase uint32

func phraseOf(position, length int) phrase { return phrase(position<<8 | length) }
func pairOf(b []byte) phrase               { return phraseOf(int(b[0])<<8|int(b[1]), 2) }

func (p phrase) position() int { return int(p >> 8) }
func (p phrase) length() int   { return int(p & 0xff) }
func (p phrase) slot() uint64  { return hash(uint64(p)) >> (64 - phraseBits) }

// newDictionary returns a dictionary that can find matches in the given pieces of samples. It has no phrases or codes
// yet.
func newDictionary(pieces []byte) *Dictionary {
	d := &Dictionary{symbols: make([]symbol, firstPhrase, firstPhrase+maxPhrases)}
	d.text = make([]byte, byteSymbols, byteSymbols+len(pieces)+2*maxPhrases+Slack)
	for i := range d.text {
		d.text[i] = byte(i)
	}
	d.text = append(d.text, pieces...)
	d.searched = d.text

	width := uint8(bits.Len(uint(len(d.text) - 1)))
	d.widths, d.shift = [sources]uint8{width, 8, 11, 16}, 64-min(width-1, tableBits)
	d.short, d.long = make([]uint16, 1<<(64-d.shift)), make([]uint16, 1<<(64-d.shift))
	for i := len(d.text) - 8; i >= byteSymbols; i-- { // backward, so that the most useful pieces win collisions
		word := load(d.text, i)
		d.short[hash(word<<32)>>d.shift], d.long[hash(word)>>d.shift] = uint16(i), uint16(i)
	}
	return d
}

// Bytes returns the dictionary's memory usage.
func (d *Dictionary) Bytes() int {
	return int(unsafe.Sizeof(*d)) + cap(d.text) + 2*(len(d.short)+len(d.long)) + 8*cap(d.symbols)
}

// symbolOf returns the symbol for a phrase, and reports whether there is one.
func (d *Dictionary) symbolOf(p phrase) (int, bool) {
	s := int(d.phrases[p.slot()])
	return s, d.symbols[s].phrase == p
}

func load(b []byte, at int) uint64 { return binary.LittleEndian.Uint64(b[at : at+8]) }

func hash(word uint64) uint64 { return word * 0x9E3779B97F4A7C15 }
