package cache

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAScriptWeighsNoKeyOfACommandThatLacksItsStoreOption(t *testing.T) {
	l := newLimited(t, LeastRecent, 1, 1<<20)
	for command, weighed := range map[string]int{
		"SORT list BY nosort LIMIT 0 1": 0, "GEORADIUS places 0 0 1 km": 0, "SORT list STORE sorted": 1, "LPOP list": 1,
	} {
		var u scriptUsage
		u.before(l.all, l.batch(strings.Fields(command)...).First)
		assert.Len(t, u.written, weighed, command)
	}
}
