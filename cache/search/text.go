package search

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"iter"
	"math"
	"slices"

	"duva/cache/search/stem"
)

// A text field's tree has an entry for each word in a document. If the field is stemmed, it has another for each stem
// that differs from its word. Records do not store stems, because a search needs to stem only a few words of each
// record.

const (
	// Document words outside this range of lengths are not stemmed.
	minStemmedBytes = 4
	maxStemmedBytes = 64

	stemMark = 2 // prefix that marks a term as a stem; never occurs in a word

	// repeated is a bit that is set in a term's key if an earlier field of the same document also contains the term.
	// Counting the entries without this bit gives the number of documents that contain the term.
	repeated = 1
)

// wordKey returns the tree key for a word or a marked stem, with the repeated bit cleared.
func wordKey(term []byte) uint64 { return termKey(term) &^ repeated }

// eachWord iterates over the words in a text field's data. An empty word separates the elements of an array.
func eachWord(data []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for rest := data; len(rest) > 1; {
			var word []byte
			word, rest = cutWord(rest)
			if !yield(word) {
				return
			}
		}
	}
}

// cutWord splits off the first word in data. Both data and rest start with wordEnd.
func cutWord(data []byte) (word, rest []byte) {
	end := 1 + bytes.IndexByte(data[1:], wordEnd)
	return data[1:end], data[end:]
}

// isCounted reports whether a word from eachWord occupies a position and adds to the document's length.
func (d *Definition) isCounted(word []byte) bool {
	return len(word) > 0 && word[0] != emptyWord && !d.isStopWord(word)
}

// stemOf returns the marked stem of a document word, reusing scratch. The result is empty if the word has no separate
// stem.
func (d *Definition) stemOf(scratch, word []byte) []byte {
	if len(word) < minStemmedBytes || len(word) > maxStemmedBytes || word[0] == '\'' || word[len(word)-1] < 'a' {
		return scratch[:0]
	}
	scratch = stem.Append(append(scratch[:0], stemMark), word)
	if bytes.Equal(scratch[1:], word) || d.isStopWord(word) {
		return scratch[:0]
	}
	return scratch
}

// occurrenceWeight returns how much one word adds to frequencies and lengths in a field with the given weight.
func occurrenceWeight(weight float64) float64 { return max(1, math.Floor(min(weight, maxWeight))) }

// texts iterates over a record's indexed text fields, yielding each field's index and data.
func (d *Definition) texts(fields []byte) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		rest := fields
		for i := range d.textsEnd {
			var data []byte
			data, _, rest = cutField(rest)
			if d.fields[i].typ == textField && !d.fields[i].unindexed && !yield(i, data) {
				return
			}
		}
	}
}

// appendLength completes a record by appending the document's length (see length).
func (d *Definition) appendLength(r record) record {
	if d.textsEnd == 0 {
		return r
	}
	length := 0.0
	for i, data := range d.texts(r.fields()) {
		each := occurrenceWeight(d.fields[i].weight)
		for word := range eachWord(data) {
			if d.isCounted(word) {
				length += each
			}
		}
	}
	return binary.LittleEndian.AppendUint32(r, uint32(min(length, math.MaxInt32)))
}

// length returns the weighted number of words in a document.
func (d *Definition) length(fields []byte) int {
	if d.textsEnd == 0 || len(fields) == 0 {
		return 0
	}
	return int(binary.LittleEndian.Uint32(fields[len(fields)-4:]))
}

// posting is one of a document's entries in a text field's tree.
type posting struct {
	key   uint64
	field int
}

func comparePostings(a, b posting) int {
	if a.key != b.key {
		return cmp.Compare(a.key, b.key)
	}
	return a.field - b.field
}

// postings returns a record's sorted postings, reusing list.
func (r *Reader) postings(list []posting, d *Definition, fields []byte) []posting {
	list = list[:0]
	for i, data := range d.texts(fields) {
		var previous []byte
		for word := range eachWord(data) {
			pair := d.pairKey(previous, word)
			if pair != 0 {
				list = append(list, posting{pair, i})
			}
			previous = word
			if len(word) > 0 {
				list = append(list, posting{wordKey(word), i})
			}
			if !d.fields[i].stemmed {
				continue
			}
			r.stem = d.stemOf(r.stem, word)
			if len(r.stem) > 0 {
				list = append(list, posting{wordKey(r.stem), i})
			}
		}
	}
	slices.SortFunc(list, comparePostings)
	list = slices.Compact(list)
	for i := 1; i < len(list); i++ {
		if list[i].key == list[i-1].key&^repeated {
			list[i].key |= repeated
		}
	}
	return list
}

// replaceTexts updates the tree entries that differ between the text fields of two records, and returns the work done.
func (x *Index) replaceTexts(r *Reader, doc uint32, before, after []byte) (work int) {
	x.length += x.def.length(after) - x.def.length(before)
	r.oldWords, r.newWords = r.postings(r.oldWords, x.def, before), r.postings(r.newWords, x.def, after)
	for old, next := r.oldWords, r.newWords; len(old)+len(next) > 0; work += 2 * lookupWork {
		switch {
		case len(next) == 0 || len(old) > 0 && comparePostings(old[0], next[0]) < 0:
			x.postings[old[0].field].delete(entryOf(old[0].key, doc))
			old = old[1:]
		case len(old) == 0 || old[0] != next[0]:
			x.postings[next[0].field].insert(entryOf(next[0].key, doc))
			next = next[1:]
		default:
			old, next = old[1:], next[1:]
		}
	}
	return work
}
