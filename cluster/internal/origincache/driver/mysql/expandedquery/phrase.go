package expandedquery

import (
	"regexp"
	"slices"
	"strings"
)

// mostDepth limits the nesting of parentheses. A deeper query is illegible.
const maxDepth = 200

// phrase is a sequence of words, in which a part in parentheses counts as one.
type phrase []item

type item struct {
	word  string // with its quotes; "(" or "case" for a nested part
	inner phrase
}

// nest returns the phrase of some words, or nil if their parentheses do not match.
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

// isQualified reports whether the word at an index is a part of a name with dots, and lacks quotes. MariaDB quotes only
// its own keywords, so a column could be taken for one of MySQL's.
func isQualified(words []string, i int) bool {
	follows := i > 1 && words[i-1] == "." && IsName(words[i-2])
	precedes := i+2 < len(words) && words[i+1] == "." && IsName(words[i+2])
	return (follows || precedes) && plainName.MatchString(words[i])
}

// is reports whether the item is one of some keywords or signs.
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

// matches reports whether the phrase consists of some words, among which "" stands for any.
func (p phrase) matches(words ...string) bool {
	return slices.EqualFunc(p, words, func(i item, word string) bool { return word == "" || i.is(word) })
}

// has reports whether the phrase has one of some keywords outside parentheses.
func (p phrase) has(keywords ...string) bool {
	return slices.ContainsFunc(p, func(i item) bool { return i.is(keywords...) })
}

// contains reports whether an item at any depth passes a test.
func (p phrase) contains(test func(item) bool) bool {
	return slices.ContainsFunc(p, func(i item) bool { return test(i) || i.inner.contains(test) })
}

// until divides the phrase before the first of some keywords.
func (p phrase) until(keywords ...string) (before, rest phrase) {
	if i := slices.IndexFunc(p, func(i item) bool { return i.is(keywords...) }); i >= 0 {
		return p[:i], p[i:]
	}
	return p, nil
}

// split returns the parts between some keywords.
func (p phrase) split(keywords ...string) (parts []phrase) {
	for {
		part, rest := p.until(keywords...)
		if parts = append(parts, part); rest == nil {
			return parts
		}
		p = rest[1:]
	}
}

// skip removes some keywords from the beginning.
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

// isLogical reports whether the item at an index is a whole operand of AND or OR.
func (p phrase) isLogical(i int) bool {
	return len(p) > 1 && p.at(i-1).is("and", "or", "") && p.at(i+1).is("and", "or", "") && !p.has("between")
}

// conjuncts returns the operands of AND, or the whole expression if it has a weaker operator.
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
