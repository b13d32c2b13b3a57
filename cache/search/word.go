package search

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"
	"unicode/utf8"

	"duva/cache/search/stem"
)

// A query word expands to up to three terms, called its forms. The comments show the forms of "running".
const (
	written   = iota // "running"
	inflected        // stemMark plus the stem, which "runs" and "running" share
	bare             // "run", the stem as a word of its own
	forms
)

// word is a word in a query.
type word struct {
	terms [forms][]byte // nil for a form that the word does not have
	root  []byte        // common prefix of all words that can match one of the terms

	inflections []inflection // cache of the first words seen with this root, so that each is stemmed only once
}

type inflection struct {
	word     []byte
	sameStem bool
}

// maxInflections limits the size of word.inflections. Any further words are stemmed every time.
const maxInflections = 8

func (d *Definition) newWord(text []byte, stemmed bool) *word {
	w := &word{terms: [forms][]byte{written: text}, root: text}
	if !stemmed || len(text) > maxStemmedBytes || text[0] == '\'' || !d.isCounted(text) {
		return w
	}
	marked := stem.Append([]byte{stemMark}, text)
	w.terms[inflected], w.root = marked, stem.Root(marked[1:])
	if !bytes.Equal(marked[1:], text) && !d.isStopWord(marked[1:]) {
		w.terms[bare] = marked[1:]
	}
	return w
}

// occurrences counts each form of a word in the data of a field.
func (s *Search) occurrences(w *word, f *field, data []byte) (counts [forms]int) {
	s.left -= len(data) / 2
	for at := wordWith(data, w.root); at >= 0; at = wordWith(data, w.root) {
		var found []byte
		found, data = cutWord(data[at:])
		s.left -= 2 * termWork
		if bytes.Equal(found, w.terms[written]) {
			counts[written]++
		}
		if !f.stemmed || w.terms[inflected] == nil {
			continue
		}
		if bytes.Equal(found, w.terms[bare]) {
			counts[bare]++
		}
		if s.inflects(w, found) {
			counts[inflected]++
		}
	}
	return counts
}

// wordWith returns the position of the wordEnd before the first word that starts with root, or -1. It tests eight
// positions at once, whereas bytes.Index would stop at every occurrence of root's first letter.
func wordWith(data, root []byte) int {
	if len(root) == 0 {
		return -1
	}
	const low, high = 0x0101010101010101, 0x8080808080808080
	at, ends, firsts := 0, uint64(wordEnd)*low, uint64(root[0])*low
	for ; at+9 <= len(data); at += 8 {
		differs := (binary.LittleEndian.Uint64(data[at:]) ^ ends) | (binary.LittleEndian.Uint64(data[at+1:]) ^ firsts)
		for zero := (differs - low) &^ differs & high; zero != 0; zero &= zero - 1 {
			i := at + bits.TrailingZeros64(zero)/8
			if data[i] == wordEnd && bytes.HasPrefix(data[i+1:], root) {
				return i
			}
		}
	}
	for ; at+len(root) < len(data); at++ {
		if data[at] == wordEnd && bytes.HasPrefix(data[at+1:], root) {
			return at
		}
	}
	return -1
}

// inflects reports whether a word found in a document is an inflection of w's stem. The stem itself does not count.
func (s *Search) inflects(w *word, found []byte) bool {
	for _, known := range w.inflections {
		if bytes.Equal(known.word, found) {
			return known.sameStem
		}
	}
	r := s.scan.reader
	r.stem = s.q.def.stemOf(r.stem, found)
	s.left -= lookupWork
	sameStem := bytes.Equal(r.stem, w.terms[inflected])
	if len(w.inflections) < maxInflections && len(found) <= maxStemmedBytes {
		w.inflections = append(w.inflections, inflection{bytes.Clone(found), sameStem})
	}
	return sameStem
}

// frequency returns how many times text node n matches in a field's data. A word may be counted for more than one form.
func (s *Search) frequency(n *node, f *field, data []byte) (count int) {
	if s.exhausted() {
		return 0
	}
	switch n.op {
	case opWord:
		counts := s.occurrences(n.word, f, data)
		return counts[written] + counts[inflected] + counts[bare]
	case opFuzzy:
		for word := range eachWord(data) {
			if s.withinEditDistance(word, n.letters, n.edits) && s.q.def.isCounted(word) {
				count++
			}
		}
		return count
	}
	s.left -= len(data) / 2
	for at := bytes.Index(data, n.words); at >= 0 && !s.exhausted(); at = bytes.Index(data, n.words) {
		s.left -= termWork + len(n.words)/8
		_, data = cutWord(data[at:])
		if n.op == opWords || s.continues(data, n.operands[1:]) {
			count++
		}
	}
	return count
}

// continues reports whether data starts with the words of phrase. data may contain extra stop words between them.
func (s *Search) continues(data []byte, phrase []*node) bool {
	for len(phrase) > 0 && len(data) > 1 {
		var word []byte
		word, data = cutWord(data)
		s.left -= 2 * termWork
		if bytes.Equal(word, phrase[0].word.terms[written]) {
			phrase = phrase[1:]
		} else if len(word) == 0 || phrase[0].pair != 0 || string(word) != gapWord && !s.q.def.isStopWord(word) {
			break
		}
	}
	return len(phrase) == 0
}

// withinEditDistance reports whether the Levenshtein distance between word and letters is at most edits.
func (s *Search) withinEditDistance(word []byte, letters []rune, edits int) bool {
	s.left -= termWork + len(word)
	longer := utf8.RuneCount(word) - len(letters)
	if longer > edits || -longer > edits {
		return false
	}
	var memory [maxFuzzyLetters + 1]uint8
	row := memory[:len(letters)+1] // distance from the part of word seen so far to each prefix of letters
	for i := range row {
		row[i] = uint8(i)
	}
	for _, r := range string(word) {
		s.left -= 2 * len(row)
		diagonal := row[0]
		row[0]++
		for i, letter := range letters {
			if letter != r {
				diagonal++
			}
			diagonal, row[i+1] = row[i+1], min(diagonal, row[i]+1, row[i+1]+1)
		}
		if int(slices.Min(row)) > edits {
			return false
		}
	}
	return int(row[len(letters)]) <= edits
}

// hasText reports whether text node n matches in any of its fields.
func (s *Search) hasText(n *node, fields []byte) bool {
	s.left -= termWork * s.q.def.textsEnd
	for i, data := range s.q.def.texts(fields) {
		if n.scope.has(uint32(i)) && s.frequency(n, &s.q.def.fields[i], data) > 0 {
			return true
		}
	}
	return false
}

// coverText implements Index.cover for opWord and opWords.
func (x *Index) coverText(p *plan, n *node, limit int) bool {
	for field := range x.def.textsEnd {
		switch {
		case !n.scope.has(uint32(field)):
		case n.pair != 0:
			x.add(p, field, n.pair, n.pair|repeated, limit)
		case n.op == opWords:
			if !x.coverWords(p, n, field, limit) {
				return false
			}
		default:
			for _, term := range n.word.terms {
				if term != nil {
					x.add(p, field, wordKey(term), wordKey(term)|repeated, limit)
				}
			}
		}
	}
	return p.entries <= limit
}
