package hittest

import (
	"fmt"
	"math/rand/v2"
)

// Records generates values that resemble the rows of one application table, with fixed field names, recurring words and
// numbers.
type Records struct {
	format        uint64
	fields, words []string
}

// NewRecords returns a generator for the given format. Each format has its own random field names and words.
func NewRecords(format uint64) *Records {
	r, random := &Records{format: format}, rand.New(rand.NewPCG(format, 1))
	word := func(letters int) string {
		b := make([]byte, letters+random.IntN(letters))
		for i := range b {
			b[i] = byte('a' + random.IntN(26))
		}
		return string(b)
	}
	for range 30 {
		r.fields = append(r.fields, word(8))
	}
	for range 300 {
		r.words = append(r.words, word(5))
	}
	return r
}

// JSON returns the record with the given number as a JSON object. It has an id, plus the given number of fields of
// about 25 bytes each.
func (r *Records) JSON(number, fields int) string {
	random := rand.New(rand.NewPCG(r.format, uint64(number)))
	b := fmt.Appendf(nil, `{"id":%d`, number)
	for i := range fields {
		b = fmt.Appendf(b, `,"%s%d":`, r.fields[i%len(r.fields)], i/len(r.fields))
		if i%4 == 0 {
			b = fmt.Append(b, random.IntN(100_000))
		} else {
			b = fmt.Appendf(b, "%q", r.words[random.IntN(1+random.IntN(len(r.words)))])
		}
	}
	return string(append(b, '}'))
}
