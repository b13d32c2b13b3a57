package expandedquery

import (
	"regexp"
	"slices"
	"strings"
)

// maxDepth limits the nesting of parentheses. A deeper query is not translated.
const maxDepth = 200

// phrase is a sequence of words, in which a parenthesized group or a CASE expression is a single item.
type phrase []item

type item struct {
	word  string // including any quotes; "(" or "case" for a nested group
	inner phrase
}

// nest groups words into a phrase. It returns nil if a group is not closed, or if the nesting exceeds maxDepth.
func nest(words []string) phrase {
	open := phrase{{}}
	for i, word := range words {
		if isQualified(words, i) {
			word = "`" + word + "`"
		}
		next, top := item{word: word}, open[len(open)-1]
		switch {
		case len(open) > maxDepth:
			return nil
		case next.is("(", "case"):
			open = append(open, next)
			continue
		case next.is(")") && top.is("("), next.is("end") && top.is("case"):
			next, open = top, open[:len(open)-1]
		}
		open[len(open)-1].inner = append(open[len(open)-1].inner, next)
	}
	if len(open) > 1 {
		return nil
	}
	return open[0].inner
}

var plainName = regexp.MustCompile(`^[A-Za-z_$[:^ascii:]]`)

// IsName reports whether a word is a keyword or a name, with or without quotes.
func IsName(word string) bool { return plainName.MatchString(word) || item{word: word}.quoted() }

// isQualified reports whether words[i] is an unquoted part of a dotted name. MariaDB quotes only its own keywords, so
// such a column could be mistaken for a MySQL keyword.
func isQualified(words []string, i int) bool {
	follows := i > 1 && words[i-1] == "." && IsName(words[i-2])
	precedes := i+2 < len(words) && words[i+1] == "." && IsName(words[i+2])
	return (follows || precedes) && plainName.MatchString(words[i])
}

// is reports whether the item equals one of keywords, ignoring case.
func (i item) is(keywords ...string) bool {
	return slices.ContainsFunc(keywords, func(keyword string) bool { return strings.EqualFold(i.word, keyword) })
}

func (i item) quoted() bool { return len(i.word) > 1 && i.word[0] == '`' }

// name returns the word without its quotes.
func (i item) name() string {
	if i.quoted() {
		return strings.ReplaceAll(i.word[1:len(i.word)-1], "``", "`")
	}
	return i.word
}

// isQuery reports whether the item is a query in parentheses.
func (i item) isQuery() bool {
	p := i.inner
	return p.at(0).is("select", "with") || len(p) > 0 && p[0].isQuery() &&
		(len(p) == 1 || p[1].is(setOperators...) || p[1].is("order", "limit"))
}

func (p phrase) at(i int) item {
	if i < 0 || i >= len(p) {
		return item{}
	}
	return p[i]
}

// matches reports whether the phrase consists of exactly these words, where "" matches any item.
func (p phrase) matches(words ...string) bool {
	return slices.EqualFunc(p, words, func(i item, word string) bool { return word == "" || i.is(word) })
}

// has reports whether one of keywords appears at the phrase's top level.
func (p phrase) has(keywords ...string) bool {
	return slices.ContainsFunc(p, func(i item) bool { return i.is(keywords...) })
}

// contains reports whether an item at any depth satisfies test.
func (p phrase) contains(test func(item) bool) bool {
	return slices.ContainsFunc(p, func(i item) bool { return test(i) || i.inner.contains(test) })
}

// until splits the phrase before the first occurrence of any of keywords.
func (p phrase) until(keywords ...string) (before, rest phrase) {
	if i := slices.IndexFunc(p, func(i item) bool { return i.is(keywords...) }); i >= 0 {
		return p[:i], p[i:]
	}
	return p, nil
}

// split returns the parts between occurrences of keywords.
func (p phrase) split(keywords ...string) (parts []phrase) {
	for {
		part, rest := p.until(keywords...)
		if parts = append(parts, part); rest == nil {
			return parts
		}
		p = rest[1:]
	}
}

// skip removes any leading keywords.
func (p phrase) skip(keywords ...string) phrase {
	for p.at(0).is(keywords...) {
		p = p[1:]
	}
	return p
}

// bare removes the parentheses around an expression.
func (p phrase) bare() phrase {
	for p.matches("(") && !p[0].isQuery() {
		p = p[0].inner
	}
	return p
}

// isLogical reports whether p[i] is a complete operand of AND or OR.
func (p phrase) isLogical(i int) bool {
	return len(p) > 1 && p.at(i-1).is("and", "or", "") && p.at(i+1).is("and", "or", "") && !p.has("between")
}

// conjuncts returns the operands of AND, or the whole expression if it has an operator of lower precedence.
func (p phrase) conjuncts() (all []phrase) {
	if p.has("or", "xor") {
		return []phrase{p}
	}
	start, ranges := 0, 0
	for i, next := range p {
		switch {
		case next.is("between"):
			ranges++
		case next.is("and") && ranges > 0:
			ranges--
		case next.is("and"):
			all, start = append(all, p[start:i]), i+1
		}
	}
	return append(all, p[start:])
}
