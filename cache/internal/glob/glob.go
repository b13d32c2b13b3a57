// Package glob matches the patterns used by KEYS, SCAN, PSUBSCRIBE and ACL rules as Redis does, but without
// exponential worst cases. See [Pattern] for the syntax.
package glob

import "bytes"

// Pattern is a compiled glob pattern. It has the syntax of Redis 7.0:
//
//	h*llo       * is any number of bytes
//	h?llo       ? is any one byte
//	h[ae]llo    one of these bytes; [a-c] and [c-a] are ranges, [^e] is any other byte
//	h\*llo      the byte after the backslash, literally, also within [ ]
//
// A class without a closing bracket extends to the end of the pattern. A trailing backslash matches itself. The empty
// key matches only the empty pattern and the pattern "*", not even "**", because Redis looks at the pattern only while
// the key has bytes left.
//
// Most patterns have one star, or a literal between two stars. Those are matched with functions from package bytes.
type Pattern struct {
	kind    globKind
	literal []byte // for all kinds except globAll and globAny
	suffix  []byte // for globEnds
	pattern []byte // for globAny
}

type globKind uint8

const (
	globAny      globKind = iota // any other pattern: see match
	globAll                      // *
	globExact                    // abc
	globEnds                     // abc*, *abc and ab*c
	globContains                 // *abc*
)

// All returns the pattern that matches every string.
func All() Pattern { return Pattern{kind: globAll} }

// New compiles a pattern. It retains the slice.
func New(pattern []byte) Pattern {
	prefix, suffix, hasStar := bytes.Cut(pattern, []byte("*"))
	switch second := bytes.IndexByte(suffix, '*'); {
	case string(pattern) == "*":
		return All()
	case bytes.ContainsAny(pattern, `?[\`):
	case !hasStar:
		return Pattern{kind: globExact, literal: pattern}
	case second < 0:
		return Pattern{kind: globEnds, literal: prefix, suffix: suffix}
	case len(prefix) == 0 && second > 0 && second == len(suffix)-1:
		return Pattern{kind: globContains, literal: suffix[:second]}
	}
	return Pattern{kind: globAny, pattern: pattern}
}

// Match reports whether s matches the pattern.
func (g *Pattern) Match(s []byte) bool {
	switch g.kind {
	case globAll:
		return true
	case globExact:
		return bytes.Equal(s, g.literal)
	case globEnds:
		rest, ok := bytes.CutPrefix(s, g.literal)
		return ok && bytes.HasSuffix(rest, g.suffix)
	case globContains:
		return bytes.Contains(s, g.literal)
	}
	return match(g.pattern, s)
}

// Match reports whether s matches a Redis glob pattern. If fold is set, ASCII letters match case-insensitively, as they
// do in setting and command names.
func Match(pattern, s []byte, fold bool) bool {
	if len(pattern) == 1 && pattern[0] == '*' {
		return true
	}
	if fold {
		pattern, s = bytes.ToLower(pattern), bytes.ToLower(s)
	}
	return match(pattern, s)
}

// First returns the byte that every matching string starts with, or -1 if no such byte is known.
func (g *Pattern) First() int {
	if (g.kind == globExact || g.kind == globEnds) && len(g.literal) > 0 {
		return int(g.literal[0])
	}
	return -1
}

// match handles every pattern except a lone star. On a mismatch, it backtracks only to the last star, which consumes
// one more byte, because the last star can consume anything that an earlier star could have. The time is therefore at
// most len(pattern) * len(s), even for a*a*a*b. If that product is large, match calls matchLong.
func match(pattern, s []byte) bool {
	if len(s) == 0 {
		return len(pattern) == 0
	}
	if len(pattern)*len(s) > directWork {
		return matchLong(pattern, s)
	}
	p, i := 0, 0
	star, mark := -1, 0 // position in pattern after the last star, and position in s where it was last tried
	for i < len(s) {
		if p < len(pattern) && pattern[p] == '*' {
			for p < len(pattern) && pattern[p] == '*' {
				p++
			}
			if p == len(pattern) {
				return true
			}
			star, mark = p, i-1
		} else if p < len(pattern) {
			if n := matchOne(pattern[p:], s[i]); n > 0 {
				p += n
				i++
				continue
			}
		}
		if star < 0 {
			return false
		}
		// Let the last star consume one more byte, and skip bytes that can't match the first byte after the star.
		mark++
		if c := pattern[star]; c != '?' && c != '[' && c != '\\' {
			skip := bytes.IndexByte(s[mark:], c)
			if skip < 0 {
				return false
			}
			mark += skip
		}
		p, i = star, mark
	}
	for p < len(pattern) && pattern[p] == '*' {
		p++
	}
	return p == len(pattern)
}

// matchOne matches c against the first element of pattern, which must not be a star. It returns the length of that
// element, or 0 if c does not match.
func matchOne(pattern []byte, c byte) int {
	switch pattern[0] {
	case '?':
		return 1
	case '[':
		return matchClass(pattern, c)
	case '\\':
		if len(pattern) >= 2 {
			if pattern[1] == c {
				return 2
			}
			return 0
		}
	}
	if pattern[0] == c {
		return 1
	}
	return 0
}

// matchClass implements matchOne for a pattern that starts with '['.
func matchClass(pattern []byte, c byte) int {
	i := 1
	not := i < len(pattern) && pattern[i] == '^'
	if not {
		i++
	}
	in := false
	for i < len(pattern) && pattern[i] != ']' {
		low, high, n := classPart(pattern[i:])
		in = in || low <= c && c <= high
		i += n
	}
	if in == not {
		return 0
	}
	return min(i+1, len(pattern))
}

// classPart returns the range of bytes that the first part of a class matches, and the length of that part.
func classPart(rest []byte) (low, high byte, n int) {
	switch {
	case rest[0] == '\\' && len(rest) >= 2:
		return rest[1], rest[1], 2
	case len(rest) >= 3 && rest[1] == '-':
		return min(rest[0], rest[2]), max(rest[0], rest[2]), 3
	}
	return rest[0], rest[0], 1
}

// Work estimates the cost of matching s, in units of matching a short key against a simple pattern.
func Work(g *Pattern, s []byte) int {
	switch n := len(g.pattern); {
	case g.kind != globAny:
	case n*len(s) > directWork:
		return 2 + (n+len(s)*(n/64+1))/64
	default:
		return 2 + n*len(s)/512
	}
	return 1 + len(s)/256
}
