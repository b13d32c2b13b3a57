package search

import (
	"bytes"
	"fmt"
	"slices"
)

// inFields returns a node that searches for text in the fields listed in scope. The words argument is all or part of
// the output of appendWords. If it is a single complete word and inflects is true, other words with the same stem may
// also match.
func (p *parser) inFields(scope []int, words []byte, inflects bool) *node {
	if p.q.def.isChinese() {
		return p.chinese(scope, words, inflects)
	}
	return p.sequence(scope, words, inflects)
}

// sequence is like inFields, but any Chinese text must already have been split into characters.
func (p *parser) sequence(scope []int, words []byte, inflects bool) *node {
	if len(bytes.Trim(words, "\x00")) == 0 { // only punctuation
		return &node{op: opOr}
	}
	p.terms += len(scope) * bytes.Count(words[1:], []byte{wordEnd})
	p.countTerm()
	n := &node{op: opWords, words: words}
	for _, field := range scope {
		n.scope.add(uint32(field))
	}
	if p.err != nil || words[0] != wordEnd || words[len(words)-1] != wordEnd {
		return n
	}
	first, rest := cutWord(words)
	if len(rest) == 1 {
		n.op, n.word = opWord, p.q.def.newWord(first, inflects && p.stems(scope))
		return n
	}
	n.op, n.words = opPhrase, words[:len(first)+2]
	var previous []byte
	for word := range eachWord(words) {
		if string(word) != gapWord {
			n.operands = append(n.operands, &node{
				op: opWord, scope: n.scope, word: p.q.def.newWord(word, false), pair: p.q.def.pairKey(previous, word),
			})
		}
		previous = word
	}
	return n
}

// looseWords returns the node for a single-quoted string in dialect 1, where single quotes do not form a phrase.
// redis-om for Node.js sends ordinary words this way.
func (p *parser) looseWords(scope []int, text []byte) *node {
	var operands []*node
	for len(text) > 0 && p.err == nil {
		end := 0
		for ; end < len(text) && text[end] > ' '; end++ {
			if text[end] == '\\' && end+1 < len(text) {
				end++
			}
		}
		var word pattern
		word.text, word.anyStart = bytes.CutPrefix(text[:end], []byte("*"))
		if !bytes.HasSuffix(word.text, []byte(`\*`)) {
			word.text, word.anyEnd = bytes.CutSuffix(word.text, []byte("*"))
		}
		if len(word.text) > 0 && len(appendWords(nil, word.text)) > 1 { // not just punctuation
			operands = append(operands, p.wordIn(scope, word, true))
		}
		text = text[min(end+1, len(text)):]
	}
	if len(operands) == 0 {
		return &node{op: opOr}
	}
	return p.combine(opAnd, operands)
}

// stems reports whether query words should be stemmed for any field in scope. Only English queries are stemmed.
func (p *parser) stems(scope []int) bool {
	return !p.q.verbatim && isEnglish(p.q.language) &&
		slices.ContainsFunc(scope, func(i int) bool { return p.q.def.fields[i].stemmed })
}

// fuzzy parses a word between percent signs. The exact word becomes a separate operand, so that exact matches rank
// above fuzzy ones.
func (p *parser) fuzzy(scope []int) *node {
	n := &node{op: opFuzzy}
	for n.edits < maxEdits && p.takeAdjacent('%') {
		n.edits++
	}
	var text []byte
	if p.takeAdjacent('$') {
		text = p.textParameter()
	} else {
		text = p.word()
	}
	exact := p.inFields(scope, appendWords(nil, text), false)
	if len(text) > 0 && exact.op == opWord {
		n.scope, n.letters = exact.scope, bytes.Runes(exact.word.terms[written])
	}
	if len(n.letters) == 0 || len(n.letters) > maxFuzzyLetters {
		return p.fail(fmt.Sprintf("expected one word of at most %d characters within at most %d pairs of %%",
			maxFuzzyLetters, maxEdits))
	}
	for range n.edits {
		p.expect("%")
	}
	return &node{op: opOr, operands: []*node{exact, n}}
}

// weigh parses the value of a $weight attribute, and wraps n in an opWeight node.
func (p *parser) weigh(n *node) *node {
	weight := p.number()
	if weight < 0 {
		p.fail("a weight must not be negative")
	}
	return &node{op: opWeight, operands: []*node{n}, weight: min(weight, maxWeight), stop: n.stop}
}
