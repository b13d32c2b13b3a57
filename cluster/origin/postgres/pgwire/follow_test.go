package pgwire

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTriggersHaveDifferentNames(t *testing.T) {
	const longest = 63 // PostgreSQL cuts off the rest
	long := strings.Repeat("é", 30)
	seen := map[string]bool{}
	for _, pattern := range []string{"user:*", "user:*:*", long + "a:*", long + "b:*", long + long + "a:*"} {
		name := TriggerName(pattern)
		assert.False(t, seen[name], name)
		assert.LessOrEqual(t, len("all "+name), longest)
		seen[name] = true
	}
}
