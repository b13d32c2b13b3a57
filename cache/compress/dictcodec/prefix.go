package dictcodec

import "slices"

// DecodePrefix decodes only the start of a value, reusing buffer if it is large enough. The callback receives the bytes
// decoded so far and returns how many are required. It is called again until that many have been decoded. The result
// may be longer than required. src must have been produced by Encode or validated by Check.
func (d *Dictionary) DecodePrefix(buffer, src []byte, length int, need func(prefix []byte) int) []byte {
	prefix, bit := buffer[:0], uint(0)
	for {
		end := min(need(prefix), length)
		if end <= len(prefix) {
			return prefix
		}
		prefix = slices.Grow(prefix, end+Slack-len(prefix))
		for len(prefix) < end {
			var at uint
			at, bit = copyShort(d, prefix[:end+Slack], src, uint(len(prefix)), bit)
			if prefix = prefix[:at]; len(prefix) < end {
				prefix, bit = d.appendSymbol(prefix, src, bit)
			}
		}
	}
}

// appendSymbol appends the bytes for the symbol at the given bit position, and returns the position of the next symbol.
func (d *Dictionary) appendSymbol(prefix, src []byte, bit uint) ([]byte, uint) {
	word := peek(src, bit)
	s := &d.steps[word>>(64-codeBits)]
	field, length, used := int(s.field(word)), int(s.length), uint(s.bits&63)
	if length >= mediumLength {
		width := uint(mediumBits + (length-mediumLength)*(longBits-mediumBits))
		length = shortestMatch + int(word<<used>>(64-width))
		used += width
	}
	if s.bits < repeats {
		return append(prefix, d.text[field:field+length]...), bit + used
	}
	from, end := len(prefix)-field, len(prefix)+length
	for len(prefix) < end { // a repeat may overlap itself
		prefix = append(prefix, prefix[from:min(len(prefix), from+end-len(prefix))]...)
	}
	return prefix, bit + used
}
