package lua

import "strings"

// matcher matches a pattern against a string. Positions are indexes; -1 means that there is no match.
type matcher struct {
	t        *Thread
	text     string
	pattern  string
	level    int // captures, finished or not
	depth    int
	captures [maxCaptures]capture
	err      error
}

type capture struct{ from, length int }

// Lengths of captures that are no parts of the text.
const (
	unfinished = -1
	position   = -2
)

const (
	maxCaptures = 32
	maxDepth    = 5000 // of the recursion, which grows with the pattern
	longSet     = 16   // each look at a longer set counts as work
	matcherSize = 768  // in bytes, with the function that gmatch returns
	escape      = '%'
)

func (m *matcher) fail(text string) int {
	if m.err == nil {
		m.err = m.t.Errorf("%s", text)
	}
	return -1
}

// work counts the steps for n bytes. It reports whether the match may continue.
func (m *matcher) work(n int) bool {
	if m.err == nil {
		m.err = m.t.state.work(n)
	}
	return m.err == nil
}

// newMatcher returns a matcher. It is inlined, so that the matcher can stay on the stack.
func newMatcher(t *Thread, text, pattern string) *matcher {
	m := new(matcher)
	m.begin(t, text, pattern)
	return m
}

// begin prepares a new matcher. As in Redis, a pattern ends at a zero byte.
func (m *matcher) begin(t *Thread, text, pattern string) {
	t.state.Spend(2*Step + len(pattern))
	m.t, m.text, m.pattern = t, text, cString(pattern)
}

// skip returns the first position from s on at which the pattern may match, if it begins with a class such as %d. It
// counts the same work as the attempts at the positions before.
func (m *matcher) skip(s int) int {
	p := m.pattern
	if len(p) < 2 || p[0] != escape || p[1] == 'b' || p[1] == 'f' || isDigit(p[1]) {
		return s
	}
	if len(p) > 2 && (p[2] == '?' || p[2] == '*' || p[2] == '-') {
		return s
	}
	state, work := m.t.state, int64(Step>>m.t.state.discount)
	for ; s < len(m.text) && state.slice >= work && !inClass(m.text[s], p[1]); s++ {
		state.slice -= work
	}
	return s
}

// match matches the pattern from p on with the text from s on. It returns the end of the match.
func (m *matcher) match(s, p int) int {
	if m.depth++; m.depth > maxDepth {
		return m.fail("pattern too complex")
	}
	end := m.matchRest(s, p)
	m.depth--
	return end
}

// matchRest is match without its limit of the depth.
func (m *matcher) matchRest(s, p int) int {
	for p < len(m.pattern) {
		if !m.work(0) {
			return -1
		}
		switch c := m.pattern[p]; {
		case c == '(':
			if p+1 < len(m.pattern) && m.pattern[p+1] == ')' {
				return m.open(s, p+2, position)
			}
			return m.open(s, p+1, unfinished)
		case c == ')':
			return m.close(s, p+1)
		case c == '$' && p+1 == len(m.pattern):
			if s == len(m.text) {
				return s
			}
			return -1
		case c == escape && p+1 < len(m.pattern) && m.pattern[p+1] == 'b':
			if s = m.balance(s, p+2); s < 0 {
				return -1
			}
			p += 4
			continue
		case c == escape && p+1 < len(m.pattern) && m.pattern[p+1] == 'f':
			p += 2
			if p >= len(m.pattern) || m.pattern[p] != '[' {
				return m.fail("missing '[' after '%f' in pattern")
			}
			end := m.classEnd(p)
			if end < 0 || m.inSet(m.byteAt(s-1), p, end-1) || !m.inSet(m.byteAt(s), p, end-1) {
				return -1
			}
			p = end
			continue
		case c == escape && p+1 < len(m.pattern) && isDigit(m.pattern[p+1]):
			if s = m.again(s, int(m.pattern[p+1]-'1')); s < 0 {
				return -1
			}
			p += 2
			continue
		}
		end := m.classEnd(p)
		if end < 0 {
			return -1
		}
		matches := m.single(s, p, end)
		repetition := byte(0)
		if end < len(m.pattern) {
			repetition = m.pattern[end]
		}
		switch repetition {
		case '?':
			if matches {
				if e := m.match(s+1, end+1); e >= 0 {
					return e
				}
			}
			p = end + 1
		case '*':
			return m.longest(s, p, end)
		case '+':
			if !matches {
				return -1
			}
			return m.longest(s+1, p, end)
		case '-':
			for {
				if e := m.match(s, end+1); e >= 0 {
					return e
				}
				if m.err != nil || !m.single(s, p, end) {
					return -1
				}
				s++
			}
		default:
			if !matches {
				return -1
			}
			s, p = s+1, end
		}
	}
	return s
}

// byteAt returns a byte of the text, or 0 outside.
func (m *matcher) byteAt(s int) byte {
	if s >= 0 && s < len(m.text) {
		return m.text[s]
	}
	return 0
}

// longest matches as many repetitions of a class as possible, and then the rest of the pattern.
func (m *matcher) longest(s, p, end int) int {
	n := 0
	for m.single(s+n, p, end) {
		n++
	}
	m.work(2 * n * min(end-p+1, longSet))
	for ; n >= 0 && m.err == nil; n-- {
		if e := m.match(s+n, end+1); e >= 0 {
			return e
		}
	}
	return -1
}

func (m *matcher) open(s, p, kind int) int {
	if m.level >= maxCaptures {
		return m.fail("too many captures")
	}
	m.captures[m.level] = capture{s, kind}
	m.level++
	e := m.match(s, p)
	if e < 0 {
		m.level--
	}
	return e
}

func (m *matcher) close(s, p int) int {
	i := m.level - 1
	for i >= 0 && m.captures[i].length != unfinished {
		i--
	}
	if i < 0 {
		return m.fail("invalid pattern capture")
	}
	m.captures[i].length = s - m.captures[i].from
	e := m.match(s, p)
	if e < 0 {
		m.captures[i].length = unfinished
	}
	return e
}

// again matches the text of a capture once more.
func (m *matcher) again(s, i int) int {
	if i < 0 || i >= m.level || m.captures[i].length == unfinished {
		return m.fail("invalid capture index")
	}
	c := m.captures[i]
	if c.length >= 0 && m.work(min(c.length, len(m.text)-s)) && strings.HasPrefix(m.text[s:], m.text[c.from:c.from+c.length]) {
		return s + c.length
	}
	return -1
}

// balance matches a text between two characters, with such texts inside.
func (m *matcher) balance(s, p int) int {
	if p+1 >= len(m.pattern) {
		return m.fail("unbalanced pattern")
	}
	opening, closing := m.pattern[p], m.pattern[p+1]
	if s >= len(m.text) || m.text[s] != opening {
		return -1
	}
	open, end := 1, s+1
	for ; open > 0 && end < len(m.text); end++ {
		switch m.text[end] {
		case closing:
			open--
		case opening:
			open++
		}
	}
	if !m.work(2*(end-s)) || open > 0 {
		return -1
	}
	return end
}

// classEnd returns the end of the class at p: a character, an escape or a set.
func (m *matcher) classEnd(p int) int {
	c := m.pattern[p]
	p++
	switch c {
	case escape:
		if p == len(m.pattern) {
			return m.fail("malformed pattern (ends with '%')")
		}
		return p + 1
	case '[':
		from := p
		if p < len(m.pattern) && m.pattern[p] == '^' {
			p++
		}
		for first := true; first || p < len(m.pattern) && m.pattern[p] != ']'; first = false {
			if p >= len(m.pattern) {
				break
			}
			p++
			if m.pattern[p-1] == escape && p < len(m.pattern) {
				p++
			}
		}
		if p-from > longSet && !m.work(2*(p-from)) {
			return -1
		}
		if p >= len(m.pattern) {
			return m.fail("malformed pattern (missing ']')")
		}
		return p + 1
	}
	return p
}

// single reports whether the class from p to end matches the character at s.
func (m *matcher) single(s, p, end int) bool {
	if s >= len(m.text) {
		return false
	}
	c := m.text[s]
	switch m.pattern[p] {
	case '.':
		return true
	case escape:
		return inClass(c, m.pattern[p+1])
	case '[':
		return m.inSet(c, p, end-1)
	}
	return m.pattern[p] == c
}

// inSet reports whether the set from p to its closing bracket contains a character.
func (m *matcher) inSet(c byte, p, closing int) bool {
	if closing-p > longSet && !m.work(2*(closing-p)) {
		return false
	}
	found := true
	if m.pattern[p+1] == '^' {
		found = false
		p++
	}
	for p++; p < closing; p++ {
		switch {
		case m.pattern[p] == escape:
			p++
			if inClass(c, m.pattern[p]) {
				return found
			}
		case m.pattern[p+1] == '-' && p+2 < closing:
			if m.pattern[p] <= c && c <= m.pattern[p+2] {
				return found
			}
			p += 2
		case m.pattern[p] == c:
			return found
		}
	}
	return !found
}

// inClass reports whether a class like %a contains a character. Its capital letter has all other characters.
func inClass(c, class byte) bool {
	lower := c|0x20-'a' < 26
	in := false
	switch class | 0x20 {
	case 'a':
		in = lower
	case 'c':
		in = c < 0x20 || c == 0x7f
	case 'd':
		in = isDigit(c)
	case 'l':
		in = c-'a' < 26
	case 'p':
		in = c > 0x20 && c < 0x7f && !lower && !isDigit(c)
	case 's':
		in = c == ' ' || c-'\t' < 5
	case 'u':
		in = c-'A' < 26
	case 'w':
		in = lower || isDigit(c)
	case 'x':
		in = isDigit(c) || c|0x20-'a' < 6
	case 'z':
		in = c == 0
	default:
		return class == c
	}
	if class|0x20 != class { // a capital letter
		return !in
	}
	return in
}

// capture returns a capture as a value. Without captures the first one is the whole match, from s to e.
func (m *matcher) capture(i, s, e int) (Value, error) {
	if i >= m.level {
		if i != 0 {
			return Nil, m.t.Errorf("invalid capture index")
		}
		return m.t.NewString(m.text[s:e])
	}
	switch c := m.captures[i]; c.length {
	case unfinished:
		return Nil, m.t.Errorf("unfinished capture")
	case position:
		return Number(float64(c.from + 1)), nil
	default:
		return m.t.NewString(m.text[c.from : c.from+c.length])
	}
}

// all appends all captures to values, or the whole match if there are none and whole is set.
func (m *matcher) all(values []Value, s, e int, whole bool) ([]Value, error) {
	n := m.level
	if n == 0 && whole {
		n = 1
	}
	for i := range n {
		v, err := m.capture(i, s, e)
		if err != nil {
			return nil, err
		}
		values = append(values, v)
	}
	return values, nil
}
