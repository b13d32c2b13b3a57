package search

import (
	"bytes"
	"unicode"
	"unicode/utf8"
)

// Chinese has no spaces between words. In an index with LANGUAGE chinese, each character is therefore treated as a
// word, and a query word becomes a phrase of its characters. Single characters are too common to select candidates, so
// each pair of adjacent characters (bigram) is indexed too. This approach needs no dictionary.
//
//	text     Redis很好，欢迎
//	record   redis 很 好 (gap) 欢 迎
//	pairs    很好 欢迎

// gapWord separates two Chinese characters that were not adjacent in the original text. It starts with emptyWord, so it
// does not count toward positions or the document length.
const gapWord = "\x01\x01"

func (d *Definition) isChinese() bool { return d.language == "CHINESE" }

// isHan reports whether a word begins with a Chinese character.
func isHan(word []byte) bool {
	r, _ := utf8.DecodeRune(word)
	return unicode.Is(unicode.Han, r)
}

// appendChinese appends words, which is all or part of the output of appendWords, with each Chinese character as a
// separate word. Non-ASCII punctuation and spaces also separate words.
func appendChinese(dst, words []byte) []byte {
	start, afterHan, apart := len(dst), false, false
	endWord := func() {
		if len(dst) == start || dst[len(dst)-1] != wordEnd {
			dst = append(dst, wordEnd)
		}
	}
	for len(words) > 0 {
		r, n := utf8.DecodeRune(words)
		switch {
		case r == wordEnd || n > 1 && (unicode.IsPunct(r) || unicode.IsSpace(r)):
			endWord()
			apart = true
		case unicode.Is(unicode.Han, r):
			endWord()
			if afterHan && apart {
				dst = append(append(dst, gapWord...), wordEnd)
			}
			dst, afterHan, apart = append(append(dst, words[:n]...), wordEnd), true, false
		default:
			dst, afterHan = append(dst, words[:n]...), false
		}
		words = words[n:]
	}
	return dst
}

// pairKey returns the index key for two consecutive words, or 0 unless both are Chinese characters in a Chinese index.
func (d *Definition) pairKey(first, second []byte) uint64 {
	if !d.isChinese() || !isHan(first) || !isHan(second) {
		return 0
	}
	var memory [2 * utf8.UTFMax]byte
	return wordKey(append(append(memory[:0], first...), second...))
}

// chinese implements inFields for a Chinese index. Outside quotes, punctuation between characters acts like a space.
func (p *parser) chinese(scope []int, words []byte, unquoted bool) *node {
	p.q.revised, words = true, appendChinese(nil, words)
	if !unquoted {
		return p.sequence(scope, words, false)
	}
	if len(words) == 1 && words[0] == wordEnd {
		return p.ignore()
	}
	var operands []*node
	for part := range bytes.SplitSeq(words, []byte(gapWord)) {
		operands = append(operands, p.sequence(scope, part, true))
	}
	return p.combine(opAnd, operands)
}
