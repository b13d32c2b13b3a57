package cache

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// isObject decides whether a logged write takes effect, so its verdicts must not change with the Go release. These are
// the inputs on which JSON parsers disagree.
func TestWhatCountsAsAJSONObjectNeverChanges(t *testing.T) {
	nested := func(depth int) string { return strings.Repeat(`{"a":`, depth) + "1" + strings.Repeat("}", depth) }
	for text, want := range map[string]bool{
		`{"a":1,"a":2}`:    true,
		"{\"a\":\"\xff\"}": true,
		`{"a":"\ud800"}`:   true,
		`{"a":1e999}`:      true,
		" {}\n":            true,
		nested(10_000):     true,
		nested(10_001):     false,
		"\ufeff{}":         false,
		"{\"a\":\"\t\"}":   false,
		`{"a":01}`:         false,
		`{"a":1,}`:         false,
		`{}{}`:             false,
		`[]`:               false,
		``:                 false,
	} {
		assert.Equal(t, want, isObject([]byte(text)), "%.40q", text)
	}
}
