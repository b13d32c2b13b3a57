package lua

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The function ends with a tail call, so only the Instance keeps the first string alive.
func TestValuesInAnInstanceCountInTheBudgetOfACall(t *testing.T) {
	for store, fits := range map[string]bool{"n = #s": true, "n = s": false, "t.s = s": false} {
		library, err := Compile("@library", `local t, n = {}
local function more() local a, b, c, d, e, f, g, h for i = 1, 9 do a = #('y'):rep(3e5) end end
export(function() local s = ('x'):rep(7e5) `+store+` return more() end)`)
		require.NoError(t, err)
		s := New()
		var functions []Value
		globals := s.NewLibrary([]Function{{"export", func(_ *Thread, a Arguments) error {
			functions = append(functions, a.Values...)
			return nil
		}}})
		limits := Limits{Steps: 1e7, Bytes: 1 << 20}
		in, err := s.Instantiate(library, globals, limits, func() []Value { return functions })
		require.NoError(t, err)
		limits.Live = true
		_, err = s.RunIn(in, 0, 0, limits, func(*Thread) ([]Value, error) { return nil, nil })
		assert.Equal(t, fits, err == nil, "%s: %v", store, err)
		assert.False(t, in.Reusable(), "its values have the marks of a walk")
	}
}
