package dictcodec

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"
)

const (
	recentBits = 12

	// sliceBytes limits the input to one writeSlice call, because the runtime can't preempt assembly.
	sliceBytes = 64 << 10

	// keptBytes limits the size of each buffer that an Encoder retains. Buffers for longer values are left to the
	// garbage collector.
	keptBytes = 128 << 10

	// An Encoder with a Pool borrows buffers of at least pooledFrom bytes instead of retaining them.
	pooledFrom = 24 << 10
)

// Pool lends buffers, as resp.Recycler does.
type Pool interface {
	Make(n int) []byte
	Free(b []byte) (dropped int)
}

// Encoder compresses values. The zero value is ready to use. An Encoder is not safe for concurrent use.
type Encoder struct {
	// Pool supplies the buffers for long values, so that each core's Encoder doesn't have to keep its own. It may be
	// nil.
	Pool Pool

	// recent holds positions in the value, indexed by the hash of the 4 bytes there. Every candidate is compared before
	// it is used, so stale entries from earlier values are harmless.
	recent [1 << recentBits]uint16

	out, check []byte
	counts     []int // how often each symbol was written; only set by Train
}

// Encode returns the compressed form of a value, which is valid until the next call. It returns false if the result
// would be longer than maxLen. A bug in the codec would silently corrupt data, so Encode also decodes the result, and
// returns false unless it matches the value.
func (e *Encoder) Encode(d *Dictionary, value []byte, maxLen int) (compressed []byte, ok bool) {
	if compressed, ok = e.encode(d, value, maxLen); !ok {
		return nil, false
	}
	return compressed, e.verify(d, compressed, value)
}

func (e *Encoder) verify(d *Dictionary, compressed, value []byte) bool {
	var buffer []byte
	if n := len(value) + Slack; e.borrows(n) {
		buffer = e.Pool.Make(n)[:n]
		defer e.Pool.Free(buffer)
	} else {
		buffer = reuse(&e.check, n)
	}
	// The decoder's fast path, copyShort, reads 8 bytes at a time. Including the slice's spare capacity lets it handle
	// the last symbols too.
	decoded, ok := d.decode(buffer, compressed[:cap(compressed)], len(compressed))
	return ok && bytes.Equal(decoded, value)
}

// Job is an Encode call that is split into steps, each run by Continue. Value must not change until the job is done.
type Job struct {
	Dictionary *Dictionary
	Value      []byte
	MaxLen     int

	out []byte
	w   bitWriter
	at  int
}

// Continue compresses the next n bytes of a job. When the job is done, it returns the result, or nil if compression
// failed.
func (e *Encoder) Continue(j *Job, n int) (compressed []byte, done bool) {
	switch {
	case j.w.length() > j.MaxLen:
		return nil, true
	case j.at < len(j.Value):
		end := min(j.at+n, len(j.Value))
		j.out = slices.Grow(j.out, 2*n+8) // no symbol takes more than 12 bits per input byte
		j.w, j.at = e.write(j.Dictionary, j.Value[:end], j.at, j.out[:cap(j.out)], j.w), end
		j.out = j.out[:j.w.length()]
		return nil, false
	case e.verify(j.Dictionary, j.out, j.Value):
		return j.out, true
	}
	return nil, true
}

// borrows reports whether a buffer of n bytes comes from the Pool.
func (e *Encoder) borrows(n int) bool { return n >= pooledFrom && e.Pool != nil }

// reuse returns a buffer of n bytes, reusing *kept unless n exceeds keptBytes.
func reuse(kept *[]byte, n int) []byte {
	if n > keptBytes {
		return make([]byte, n)
	}
	*kept = slices.Grow((*kept)[:0], n)
	return (*kept)[:n]
}

func (e *Encoder) encode(d *Dictionary, value []byte, maxLen int) (compressed []byte, ok bool) {
	n := maxLen + 8
	if !e.borrows(n) {
		return e.encodeInto(reuse(&e.out, n), d, value, maxLen)
	}
	out := e.Pool.Make(n)[:n]
	defer e.Pool.Free(out)
	if compressed, ok = e.encodeInto(out, d, value, maxLen); !ok {
		return nil, false
	}
	if len(compressed) >= pooledFrom {
		return bytes.Clone(compressed), true
	}
	e.out = append(e.out[:0], compressed...)
	return e.out, true
}

func (e *Encoder) encodeInto(out []byte, d *Dictionary, value []byte, maxLen int) (compressed []byte, ok bool) {
	length := e.write(d, value, 0, out, bitWriter{}).length()
	return out[:min(length, maxLen)], length <= maxLen
}

// write appends the symbols for value[at:]. It stops when out has fewer than 8 bytes left.
func (e *Encoder) write(d *Dictionary, value []byte, at int, out []byte, w bitWriter) bitWriter {
	for ; at < len(value) && w.bytes+8 <= len(out); at += sliceBytes {
		w = e.writeSlice(d, value[:min(at+sliceBytes, len(value))], at, out, w)
	}
	return w
}

// writePortable is the pure Go implementation of writeSlice, which does the work of write for up to sliceBytes of
// input.
func (e *Encoder) writePortable(d *Dictionary, value []byte, at int, out []byte, w bitWriter) bitWriter {
	for m := e.find(d, value, at); at < len(value) && w.bytes+8 <= len(out); {
		var t token
		if at < m.at {
			t, at = d.literal(value[:m.at], at)
		} else {
			t, at = d.tokenOf(m), at+m.length
			m = e.find(d, value, at)
		}
		if e.counts != nil {
			e.counts[t.symbol]++
		}
		s := &d.symbols[t.symbol]
		w = w.write(out, uint64(s.code)<<(t.bits&63)|uint64(t.fields), uint(s.bits+t.bits))
	}
	return w
}

// bitWriter is a bit position in an output buffer. It is passed by value so that it stays in registers.
type bitWriter struct {
	bytes int    // number of complete bytes
	word  uint64 // the bits of the incomplete byte, left-aligned
	held  uint   // number of bits in word
}

func (w bitWriter) length() int { return w.bytes + int(w.held+7)/8 }

// write appends up to 56 bits. out must have room for 8 more bytes.
func (w bitWriter) write(out []byte, value uint64, bits uint) bitWriter {
	held := w.held + bits
	word := w.word | value<<((64-held)&63)
	binary.BigEndian.PutUint64(out[w.bytes:w.bytes+8], word)
	return bitWriter{w.bytes + int(held>>3), word << (held & 56), held & 7}
}

// token is a symbol together with the fields that follow its code.
type token struct {
	symbol int
	fields uint32
	bits   uint8
}

// literal returns the token for the next one or two unmatched bytes, and the position after them.
func (d *Dictionary) literal(b []byte, at int) (token, int) {
	if at+1 < len(b) {
		if s, ok := d.symbolOf(pairOf(b[at : at+2])); ok {
			return token{symbol: s}, at + 2
		}
	}
	return token{symbol: int(b[at])}, at + 1
}

func (d *Dictionary) tokenOf(m match) token {
	if m.mayBePhrase() {
		if s, ok := d.symbolOf(phraseOf(m.from, m.length)); ok {
			return token{symbol: s}
		}
	}
	source, field := 0, uint32(m.from)
	if m.from < 0 {
		for source, field = 1, uint32(-m.from); field>>d.widths[source] != 0; {
			source++
		}
	}
	first, width, more := byteSymbols+source*lengthSymbols, d.widths[source], uint32(m.length-shortestMatch)
	switch {
	case m.length <= shortMatch && (m.from >= 0 || m.length <= -m.from): // copyShort can't do overlapping copies
		return token{first + m.length - shortestMatch, field, width}
	case more < 1<<mediumBits:
		return token{first + lengthSymbols - 2, field<<mediumBits | more, width + mediumBits}
	}
	return token{first + lengthSymbols - 1, field<<longBits | more, width + longBits}
}

// match is a part of a value that can be copied from the dictionary's text (its stored content) or from earlier in the
// value.
type match struct {
	at, length int
	from       int // a position in the text, or the negated distance back in the value
}

func (m match) mayBePhrase() bool { return m.from >= 0 && m.length <= longestPhrase }

// find searches the value for the next match, beginning at start. If it finds none, it returns an empty match at the
// end of the value.
func (e *Encoder) find(d *Dictionary, value []byte, start int) match {
	// The stride grows while nothing matches, so that incompressible data is skipped quickly.
	for at := start; at+8 <= len(value); at += 1 + (at-start)>>5 {
		word, m := load(value, at), match{at: at}
		h := hash(word << 32)
		if from := int(d.short[h>>(d.shift&63)]); uint32(load(d.searched, from)) == uint32(word) {
			m.from, m.length = d.longest(value[at:], from)
		}
		recent := &e.recent[h>>(64-recentBits)]
		distance := int(uint16(at) - *recent)
		*recent = uint16(at)
		if uint(distance-1) < uint(at) && uint32(load(value, at-distance)) == uint32(word) {
			// A match in the text may have its own symbol (a phrase), which is cheaper. So a repeat of earlier bytes
			// must be clearly longer to win.
			if length := common(value[at:], value[at-distance:]); length > m.length+1 {
				m.from, m.length = -distance, length
			}
		}
		if m.length >= shortestMatch {
			return d.extendBack(m, value, start)
		}
	}
	return match{at: len(value)}
}

// longest returns the position and length of the longest match for rest that it can find in the text, starting with the
// candidate at position from. A longer match must contain the 8 bytes of rest that end at the first mismatch, so it
// looks those up in d.long.
func (d *Dictionary) longest(rest []byte, from int) (_, length int) {
	for length = common(rest, d.searched[from:]); length < len(rest); {
		skip := max(length-7, 0)
		other := int(d.long[hash(load(rest, skip))>>(d.shift&63)]) - skip
		if other < 0 {
			break
		}
		longer := common(rest, d.searched[other:])
		if longer <= length {
			break
		}
		from, length = other, longer
	}
	return from, length
}

// extendBack extends a match backward, but not past start.
func (d *Dictionary) extendBack(m match, value []byte, start int) match {
	for m.at > start && m.length < longestMatch {
		switch before := value[m.at-1]; {
		case m.from > 0 && d.searched[m.from-1] == before:
			m.from--
		case m.from < 0 && m.at+m.from > 0 && value[m.at+m.from-1] == before:
		default:
			return m
		}
		m.at, m.length = m.at-1, m.length+1
	}
	return m
}

// common returns the length of the common prefix of a and b, up to longestMatch.
func common(a, b []byte) (n int) {
	limit := min(len(a), len(b), longestMatch)
	for ; n+8 <= limit; n += 8 {
		if differ := load(a, n) ^ load(b, n); differ != 0 {
			return n + bits.TrailingZeros64(differ)>>3
		}
	}
	for n < limit && a[n] == b[n] {
		n++
	}
	return n
}
