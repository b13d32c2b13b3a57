package stem

import (
	"bytes"
	"slices"
	"strings"
	"unicode/utf8"
)

// Append appends the stem of text, which must be a lowercase word.
func Append(dst, text []byte) []byte {
	irregular, ok := exceptions[string(text)]
	switch {
	case ok:
		return append(dst, irregular...)
	case utf8.RuneCount(text) < 3:
		return append(dst, text...)
	}
	text = bytes.TrimPrefix(text, []byte("'"))
	dst = slices.Grow(dst, len(text))
	w := word{letters: dst[len(dst):]}
	// The steps work on one byte per character. They never change a non-ASCII letter or anything before one, so that
	// fixed part is copied back from text afterwards.
	fixedBytes, fixedLetters := 0, 0
	for i, b := range text {
		if b == 'y' && (i == 0 || isVowel(w.letters[len(w.letters)-1])) {
			b = consonantY
		}
		if utf8.RuneStart(b) || i == 0 || text[i-1] < utf8.RuneSelf {
			w.letters = append(w.letters, b)
		}
		if b >= utf8.RuneSelf {
			fixedBytes, fixedLetters = i+1, len(w.letters)
		}
	}
	w.stem()
	whole := append(dst[:len(dst)+fixedBytes], w.letters[fixedLetters:]...)
	copy(whole[len(dst):], text[:fixedBytes])
	return whole
}

// Root returns a prefix that all words with the given stem share, except for words that start with an apostrophe.
func Root(stem []byte) []byte {
	switch n := len(stem); {
	case n > 2 && bytes.HasSuffix(stem, []byte("ie")): // as in "die", the stem of "dying"
		return stem[:n-2]
	// The stemmer may have added or changed the last letter, as it does for hoping, happy, sensibility and skies.
	case n > 1 && isAny(stem[n-1], "eily"):
		return stem[:n-1]
	}
	return stem
}

// word is a word being stemmed.
type word struct {
	letters []byte // the first byte of each character
	r1, r2  int    // start offsets of the regions R1 and R2
}

// consonantY stands for a y at the start of a word or after a vowel.
const consonantY = 'Y'

func isVowel(b byte) bool {
	return b == 'a' || b == 'e' || b == 'i' || b == 'o' || b == 'u' || b == 'y'
}

func isAny(b byte, letters string) bool { return strings.IndexByte(letters, b) >= 0 }

func (w *word) stem() {
	w.findRegions()
	w.removePlural()
	w.removeParticiple()
	n := len(w.letters)
	if n > 2 && isAny(w.letters[n-1], "yY") && !isVowel(w.letters[n-2]) {
		w.letters[n-1] = 'i'
	}
	w.apply(compounds, w.r1)
	w.apply(derivations, w.r1)
	w.apply(endings, w.r2)
	w.removeLastLetter()
	for i, b := range w.letters {
		if b == consonantY {
			w.letters[i] = 'y'
		}
	}
}

func (w *word) findRegions() {
	w.r1 = w.regionAfter(0)
	for _, prefix := range wholePrefixes {
		if len(w.letters) >= len(prefix) && w.letters[0] == prefix[0] && string(w.letters[:len(prefix)]) == prefix {
			w.r1 = len(prefix)
		}
	}
	w.r2 = w.regionAfter(w.r1)
}

func (w *word) regionAfter(from int) int {
	for i := from + 1; i < len(w.letters); i++ {
		if isVowel(w.letters[i-1]) && !isVowel(w.letters[i]) {
			return i + 1
		}
	}
	return len(w.letters)
}

// ends returns the length of the first of suffixes that the word ends with, or 0 if there is none.
func (w *word) ends(suffixes ...string) int {
	n := len(w.letters)
	for _, s := range suffixes {
		if n >= len(s) && w.letters[n-len(s)] == s[0] && string(w.letters[n-len(s):]) == s {
			return len(s)
		}
	}
	return 0
}

// replace replaces the last n letters with text.
func (w *word) replace(n int, text string) { w.letters = append(w.letters[:len(w.letters)-n], text...) }

// endsShort reports whether s ends with a short syllable.
func endsShort(s []byte) bool {
	n := len(s)
	if n < 2 || isVowel(s[n-1]) || !isVowel(s[n-2]) {
		return bytes.HasSuffix(s, []byte("past"))
	}
	return n == 2 || !isVowel(s[n-3]) && !isAny(s[n-1], "wxY")
}

// removePlural implements steps 0 and 1a of the Porter2 algorithm.
func (w *word) removePlural() {
	w.replace(w.ends("'s'", "'s", "'"), "")
	switch n := len(w.letters); {
	case w.ends("sses") > 0, n > 4 && w.ends("ied", "ies") > 0:
		w.replace(2, "")
	case w.ends("ied", "ies") > 0:
		w.replace(1, "")
	case n > 2 && w.ends("ss", "us", "s") == 1 && slices.ContainsFunc(w.letters[:n-2], isVowel):
		w.replace(1, "")
	}
}

// removeParticiple implements step 1b.
func (w *word) removeParticiple() {
	suffix := w.ends("eedly", "eed", "ingly", "edly", "ing", "ed")
	switch rest := w.letters[:len(w.letters)-suffix]; {
	case suffix == 0:
	case w.ends("eedly", "eed") > 0:
		if len(rest) >= w.r1 && !slices.Contains(keepEed, string(rest)) {
			w.replace(suffix, "ee")
		}
	case len(rest) == 2 && w.ends("ying") > 0 && !isVowel(rest[0]):
		w.replace(4, "ie")
	case w.ends("ing") > 0 && slices.Contains(keepIng, string(rest)):
	case slices.ContainsFunc(rest, isVowel):
		w.letters = rest
		w.restoreVerb()
	}
}

// restoreVerb undoes the spelling changes caused by adding -ed or -ing.
func (w *word) restoreVerb() {
	switch s, n := w.letters, len(w.letters); {
	case n > 1 && s[n-1] == s[n-2] && isAny(s[n-1], "bdfgmnprt"):
		if n != 3 || !isAny(s[0], "aeo") { // add, egg and off keep both letters
			w.replace(1, "")
		}
	case w.ends("at", "bl", "iz") > 0, n == w.r1 && endsShort(s):
		w.replace(0, "e")
	}
}

// apply finds the rule with the longest matching suffix, and applies it if the suffix starts at or after region.
func (w *word) apply(rules *step, region int) {
	if len(w.letters) <= region {
		return
	}
	for _, r := range rules[w.letters[len(w.letters)-1]] {
		if w.ends(r.suffix) == 0 {
			continue
		}
		at := len(w.letters) - len(r.suffix)
		if at >= region && (!r.inR2 || at >= w.r2) && (r.after == "" || isAny(w.letters[at-1], r.after)) {
			w.replace(len(r.suffix), r.becomes)
		}
		return
	}
}

// removeLastLetter implements step 5.
func (w *word) removeLastLetter() {
	last := len(w.letters) - 1
	if last >= w.r2 && w.ends("e", "ll") > 0 || last >= w.r1 && w.ends("e") > 0 && !endsShort(w.letters[:last]) {
		w.replace(1, "")
	}
}
