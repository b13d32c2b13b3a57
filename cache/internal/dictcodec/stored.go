package dictcodec

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// Append appends the dictionary in its stored form, from which Parse builds the tables again.
func (d *Dictionary) Append(b []byte) []byte {
	b = binary.LittleEndian.AppendUint16(b, uint16(len(d.symbols)-firstPhrase))
	for _, s := range d.symbols {
		b = append(b, s.bits)
	}
	for _, s := range d.symbols[firstPhrase:] {
		b = binary.LittleEndian.AppendUint32(b, uint32(s.phrase))
	}
	return append(b, d.searched[byteSymbols:]...)
}

// Parse is the reverse of Append. The result does not refer to b.
func Parse(b []byte) (*Dictionary, error) {
	if len(b) < 2 {
		return nil, errors.New("a dictionary has no header")
	}
	count := int(binary.LittleEndian.Uint16(b))
	phrasesAt := 2 + firstPhrase + count
	textAt := phrasesAt + 4*count
	if count > mostPhrases || textAt > len(b) || byteSymbols+len(b)-textAt+2*count > MaxText {
		return nil, fmt.Errorf("a dictionary of %d bytes cannot have %d phrases", len(b), count)
	}
	lengths := b[2:phrasesAt]
	if !isCompleteCode(lengths) {
		return nil, errors.New("the codes of a dictionary are no complete prefix code")
	}
	d := newDictionary(b[textAt:])
	for i := range count {
		p := phrase(binary.LittleEndian.Uint32(b[phrasesAt+4*i:]))
		if !d.canHave(p) {
			return nil, fmt.Errorf("phrase %d of a dictionary is not in its text", i)
		}
		d.phrases[p.slot()] = uint16(len(d.symbols))
		d.symbols = append(d.symbols, symbol{phrase: p})
	}
	d.assignCodes(lengths)
	d.loaded = true
	return d, nil
}

// isCompleteCode reports whether codes of these lengths fill the decoder's table exactly.
func isCompleteCode(lengths []uint8) bool {
	free := 1 << codeBits
	for _, length := range lengths {
		if length == 0 || length > codeBits {
			return false
		}
		free -= 1 << (codeBits - length)
	}
	return free == 0
}

func (d *Dictionary) canHave(p phrase) bool {
	if p.length() == 2 {
		return p.position() < 1<<16
	}
	return p.length() >= shortestMatch && p.length() <= longestPhrase && p.position()+p.length() <= len(d.searched)
}

// Loaded reports whether the dictionary, which may be nil, is from Parse.
func (d *Dictionary) Loaded() bool { return d != nil && d.loaded }

// Check reports whether src begins with a compressed value of a raw length, and returns its bytes. Decode then always
// succeeds with the same result. Decode itself is no such check: for speed, it accepts some repeats of bytes that it
// has not written yet.
func (d *Dictionary) Check(src []byte, rawLength int) (compressed []byte, ok bool) {
	at, bit, textEnd := 0, uint(0), len(d.text)-Slack
	for word := peek(src, 0); at < rawLength; {
		// The rest of the last word has the next code, so the step and the new word need not wait for each other.
		s := &d.steps[word>>(64-codeBits)]
		if bit>>3+8 <= uint(len(src)) {
			word = wordAt(src, bit)
		} else {
			word = peek(src, bit)
		}
		field, length := int(s.field(word)), int(s.length)
		word <<= s.bits & 63
		bit += uint(s.bits & 63)
		nearest := length
		if length >= mediumLength {
			width := uint(mediumBits + (length-mediumLength)*(longBits-mediumBits))
			length = shortestMatch + int(word>>(-width&63))
			word <<= width & 63
			bit += width
			nearest = 1 // only a longer copy may overlap itself
		}
		// A mask selects the margin, because the processor could not predict a branch on the kind of a symbol.
		isRepeat := int(int8(s.bits) >> 7)
		repeatMargin, textMargin := (at-field)|(field-nearest), textEnd-field-length
		if repeatMargin&isRepeat|textMargin&^isRepeat < 0 {
			return nil, false
		}
		at += length
	}
	if at != rawLength || bit > 8*uint(len(src)) {
		return nil, false
	}
	return src[:(bit+7)/8], true
}
