package dictcodec

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// Append appends the serialized dictionary to b. Parse rebuilds the tables from this form.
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

// Parse is the inverse of Append. The result does not alias b.
func Parse(b []byte) (*Dictionary, error) {
	if len(b) < 2 {
		return nil, errors.New("a dictionary has no header")
	}
	count := int(binary.LittleEndian.Uint16(b))
	phrasesAt := 2 + firstPhrase + count
	textAt := phrasesAt + 4*count
	if count > maxPhrases || textAt > len(b) || byteSymbols+len(b)-textAt+2*count > MaxText {
		return nil, fmt.Errorf("a dictionary of %d bytes cannot have %d phrases", len(b), count)
	}
	lengths := b[2:phrasesAt]
	if !isCompleteCode(lengths) {
		return nil, errors.New("the codes of a dictionary are no complete prefix code")
	}
	d := newDictionary(b[textAt:])
	for i := range count {
		p := phrase(binary.LittleEndian.Uint32(b[phrasesAt+4*i:]))
		if !d.isValidPhrase(p) {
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

func (d *Dictionary) isValidPhrase(p phrase) bool {
	if p.length() == 2 {
		return p.position() < 1<<16
	}
	return p.length() >= shortestMatch && p.length() <= longestPhrase && p.position()+p.length() <= len(d.searched)
}

// Loaded reports whether the dictionary came from Parse. d may be nil.
func (d *Dictionary) Loaded() bool { return d != nil && d.loaded }

// Check reports whether src starts with a valid compressed value of the given raw length, and returns that value's
// bytes. If so, Decode will always succeed and give the same result. Decode is no substitute for Check, because for
// speed it accepts some repeats of bytes that it has not written yet.
func (d *Dictionary) Check(src []byte, rawLength int) (compressed []byte, ok bool) {
	at, bit, textEnd := 0, uint(0), len(d.text)-Slack
	for word := peek(src, 0); at < rawLength; {
		// The rest of the previous word contains the next code, so the table lookup and the load of the new word can
		// overlap.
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
		// A margin is negative if the copy reads outside its source. Select the one for this kind of symbol with a
		// mask, because a branch would be unpredictable.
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
