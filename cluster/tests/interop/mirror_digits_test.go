//go:build clients && interop

package interop

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/resp"
)

// Redis prints a number that a script passes with Grisu2, whose digits are not always the fewest or the nearest. Duva
// prints these. Both texts read back as the same number. Scripts that store times meet such numbers now and then.

// sameButForDigits reports whether the values of a key differ, but only in how each server prints such numbers.
func (m *mirror) sameButForDigits(key string) bool {
	agree := func(command string) bool { return m.look[0].do(command, key) == m.look[1].do(command, key) }
	want, got := m.content(0, key), m.content(1, key)
	return want != got && agree("TYPE") && agree("PEXPIRETIME") && m.samePrinted(decoded(want), decoded(got))
}

func (m *mirror) samePrinted(want, got resp.Value) bool {
	if want.Kind != got.Kind || !slices.EqualFunc(want.List, got.List, m.samePrinted) {
		return false
	}
	a, b := string(want.Text), string(got.Text)
	printed := func(server int) string {
		return m.look[server].do("EVAL", "return redis.call('ECHO', tonumber(ARGV[1]))", "0", a)
	}
	return a == b || sameNumbers(want, got) && printed(0) == bulk(a) && printed(1) == bulk(b)
}

func TestScriptsOfProjectsMayStoreOtherDigitsOfTheSameNumber(t *testing.T) {
	m := startMirror(t)
	for server, c := range m.look {
		c.do("EVAL", "for i = 1, 5000 do redis.call('RPUSH', 'times', 1798366800 + i / 7919) end", "0")
		c.do("SET", "format", []string{"1.0", "1"}[server])
		c.do("SET", "neighbours", []string{"0.3", "0.30000000000000004"}[server])
	}
	assert.True(t, m.sameButForDigits("times"))
	assert.False(t, m.sameButForDigits("format"))
	assert.False(t, m.sameButForDigits("neighbours"))
}
