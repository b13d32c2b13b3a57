package lua

import (
	"slices"
	"strings"
)

// relative converts a position in a string of n bytes. Negative ones count from the end.
func relative(i, n int) int {
	if i < 0 {
		return max(i+n+1, 0)
	}
	return i
}

// find is string.find, or string.match if only captures are wanted.
func find(t *Thread, a Arguments, captures bool) error {
	text, pattern := a.text(0), a.text(1)
	start := relative(a.optionalLong(2, 1), len(text)) - 1
	if a.err != nil {
		return a.err
	}
	start = min(max(start, 0), len(text))
	t.state.Spend(4 * len(pattern))
	if !captures && (a.at(3).truth() || !strings.ContainsAny(cString(pattern), "^$*+?.([%-")) {
		if i := t.state.search(text[start:], pattern); i >= 0 {
			t.Return(Number(float64(start+i+1)), Number(float64(start+i+len(pattern))))
		} else {
			t.Return(Nil)
		}
		return nil
	}
	m := newMatcher(t, text, pattern)
	p := 0
	if strings.HasPrefix(m.pattern, "^") {
		p = 1
	}
	for s := m.skip(start); s <= len(text); s++ {
		m.level = 0
		e := m.match(s, p)
		if m.err != nil {
			return m.err
		}
		if e >= 0 {
			t.results = t.results[:0]
			if !captures {
				t.results = append(t.results, Number(float64(s+1)), Number(float64(e)))
			}
			results, err := m.all(t.results, s, e, captures)
			t.results = results
			return err
		}
		if p == 1 {
			break
		}
	}
	t.Return(Nil)
	return nil
}

// search is strings.Index, and counts its work. For a long part, strings.Index may compare all of it at each position.
func (s *State) search(text, part string) int {
	head := part[:min(len(part), 32)]
	for at := 0; ; at++ {
		i := strings.Index(text[at:], head)
		if i < 0 {
			s.Spend(s.searchWork(len(text) - at))
			return -1
		}
		s.Spend(Step + s.searchWork(i) + len(part)/4)
		if at += i; strings.HasPrefix(text[at:], part) {
			return at
		}
	}
}

// changed returns a native function that changes a copy of the bytes of a string.
func changed(name string, change func([]byte)) Function {
	return Function{name, func(t *Thread, a Arguments) error {
		text := a.text(0)
		if a.err != nil {
			return a.err
		}
		if err := t.state.work(len(text)); err != nil {
			return err
		}
		t.state.buffer = append(t.state.buffer[:0], text...)
		change(t.state.buffer)
		return t.returnOne(t.NewBytes(t.state.buffer))
	}}
}

// otherCase returns a function that changes the case of the 26 letters from a on.
func otherCase(a byte) func([]byte) {
	return func(b []byte) {
		for i, c := range b {
			if c-a < 26 {
				b[i] ^= 'a' - 'A'
			}
		}
	}
}

var stringLibrary = []Function{
	{"byte", func(t *Thread, a Arguments) error {
		text := a.text(0)
		from := relative(a.optionalLong(1, 1), len(text))
		to := relative(a.optionalLong(2, from), len(text))
		if a.err != nil {
			return a.err
		}
		from, to = max(from, 1), min(to, len(text))
		if to-from >= 7990 {
			return t.Errorf("string slice too long")
		}
		for i := from; i <= to; i++ {
			t.results = append(t.results, number(float64(text[i-1])))
		}
		return t.state.work(16 * len(t.results))
	}},
	{"char", func(t *Thread, a Arguments) error {
		b := make([]byte, 0, 16)
		for i := range a.Values {
			c := a.integer(i)
			if a.err == nil && c != int(byte(c)) {
				a.fail(i, "invalid value")
			}
			b = append(b, byte(c))
		}
		if a.err != nil {
			return a.err
		}
		return t.returnOne(t.newBytes(b))
	}},
	{"dump", func(t *Thread, a Arguments) error {
		if a.function(0); a.err != nil {
			return a.err
		}
		return t.Errorf("unable to dump given function")
	}},
	{"find", func(t *Thread, a Arguments) error { return find(t, a, false) }},
	{"format", format},
	{"gfind", gmatch}, // its old name
	{"gmatch", gmatch},
	{"gsub", gsub},
	{"len", func(t *Thread, a Arguments) error {
		t.Return(Number(float64(len(a.text(0)))))
		return a.err
	}},
	changed("lower", otherCase('A')),
	{"match", func(t *Thread, a Arguments) error { return find(t, a, true) }},
	{"rep", func(t *Thread, a Arguments) error {
		text, n := a.text(0), max(a.integer(1), 0)
		if a.err != nil {
			return a.err
		}
		if err := t.fitsOnce(len(text) * n); err != nil {
			return err
		}
		if err := t.state.work(len(text) * n); err != nil {
			return err
		}
		return t.returnOne(t.NewString(strings.Repeat(text, n)))
	}},
	changed("reverse", slices.Reverse[[]byte]),
	{"sub", func(t *Thread, a Arguments) error {
		text := a.text(0)
		from, to := relative(a.long(1), len(text)), relative(a.optionalLong(2, -1), len(text))
		if a.err != nil {
			return a.err
		}
		if from, to = max(from, 1), min(to, len(text)); from > to {
			from, to = 1, 0
		}
		return t.returnOne(t.NewString(text[from-1 : to]))
	}},
	changed("upper", otherCase('a')),
}

// gsub is string.gsub.
func gsub(t *Thread, a Arguments) error {
	text, pattern := a.text(0), a.text(1)
	replacement := a.at(2)
	most := a.optional(3, len(text)+1)
	if a.err == nil && replacement.n != kindString && !replacement.isNumber() && replacement.n != kindTable && !replacement.IsFunction() {
		a.fail(2, "string/function/table expected")
	}
	if a.err != nil {
		return a.err
	}
	m := newMatcher(t, text, pattern)
	p := 0
	if strings.HasPrefix(m.pattern, "^") {
		p = 1
	}
	var b []byte
	s, n := 0, 0
	for n < most {
		m.level = 0
		e := m.match(s, p)
		if m.err != nil {
			return m.err
		}
		if e >= 0 {
			n++
			before := len(b)
			var err error
			if b, err = m.replace(b, replacement, s, e); err != nil {
				return err
			}
			if err := t.fits(len(b)); err != nil {
				return err
			}
			if err := t.state.work(len(b) - before); err != nil {
				return err
			}
		}
		switch {
		case e > s:
			s = e
		case s < len(text):
			b = append(b, text[s])
			s++
		default:
			s++
		}
		if s > len(text) || p == 1 {
			break
		}
	}
	if s < len(text) {
		b = append(b, text[s:]...)
	}
	v, err := t.newBytes(b)
	t.Return(v, Number(float64(n)))
	return err
}

// replace appends the replacement of a match.
func (m *matcher) replace(b []byte, replacement Value, s, e int) ([]byte, error) {
	var v Value
	var err error
	switch {
	case replacement.IsFunction():
		var captures []Value
		if captures, err = m.all(nil, s, e, true); err != nil {
			return nil, err
		}
		v, err = first(m.t.Call(replacement, captures...))
	case replacement.n == kindTable:
		if v, err = m.capture(0, s, e); err == nil {
			v, err = m.t.index(replacement, v)
		}
	default:
		return m.expand(b, m.t.state.appendValue(nil, replacement), s, e)
	}
	switch {
	case err != nil:
		return nil, err
	case !v.truth():
		return append(b, m.text[s:e]...), nil
	case v.n != kindString && !v.isNumber():
		return nil, m.t.Errorf("invalid replacement value (a %s)", v.typeName())
	}
	return m.t.state.appendValue(b, v), nil
}

// expand appends a replacement in which %1 to %9 are captures, and %0 is the whole match.
func (m *matcher) expand(b, replacement []byte, s, e int) ([]byte, error) {
	m.t.state.Spend(len(replacement) * elementWork)
	for i := 0; i < len(replacement); i++ {
		if err := m.t.fits(len(b)); err != nil {
			return nil, err
		}
		c := replacement[i]
		if c != escape {
			b = append(b, c)
			continue
		}
		i++
		switch {
		case i == len(replacement):
			b = append(b, 0) // the zero byte after a string of C
		case !isDigit(replacement[i]):
			b = append(b, replacement[i])
		case replacement[i] == '0':
			m.t.state.Spend(e - s)
			b = append(b, m.text[s:e]...)
		default:
			v, err := m.capture(int(replacement[i]-'1'), s, e)
			if err != nil {
				return nil, err
			}
			b = m.t.state.appendValue(b, v)
		}
	}
	return b, nil
}

// gmatch is string.gmatch.
func gmatch(t *Thread, a Arguments) error {
	text, pattern := a.text(0), a.text(1)
	if a.err != nil {
		return a.err
	}
	m := newMatcher(t, text, pattern)
	start := 0
	t.Return(t.state.native(func(t *Thread, _ Arguments) error {
		m.t = t
		for s := start; s <= len(text); s++ {
			m.level = 0
			e := m.match(s, 0)
			if m.err != nil {
				return m.err
			}
			if e >= 0 {
				if start = e; e == s {
					start++
				}
				results, err := m.all(t.results[:0], s, e, true)
				t.results = results
				return err
			}
		}
		start = len(text) + 1
		t.Return(Nil)
		return nil
	}))
	t.results[0].native().holds = []Value{a.at(0), a.at(1)}
	return t.state.charge(matcherSize)
}

// searchWork returns the work to look for a byte among n others.
func (s *State) searchWork(n int) int {
	if s.live {
		return n / 64
	}
	return 2 * n
}
