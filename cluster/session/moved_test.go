package session

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestMovedHasNoBracketsAroundAnIPv6Address(t *testing.T) {
	w := newWorld()
	w.member("", "").Shards[w.layout.Key([]byte("bar")).Shard].Address = "[::1]:7000"
	w.set(t, "u", "on nopass ~* +@all")
	assert.Contains(t, w.as("u").do(request("GET", "bar")), "-MOVED 5061 ::1:7000")
}
