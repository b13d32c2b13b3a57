package node

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
)

// The arguments of the scripts do not show how much they add.
func TestAPipelineOfScriptsStopsAtMaxmemory(t *testing.T) {
	c := connectTo(t, startOn(t, Ports{Cores: 1}, "--maxmemory", "4mb"))
	var scripts []byte
	for i := range 100 {
		scripts = fmt.Appendf(scripts, "EVAL \"return redis.call('SETRANGE', KEYS[1], 99999, 'x')\" 1 {a}%d\r\n", i)
	}
	replies, _ := exchange(t, c, scripts)
	stored := bytes.Count(replies, []byte(":100000\r\n"))
	assert.InDelta(t, 36, stored, 6)
	assert.Equal(t, 100-stored, bytes.Count(replies, []byte("OOM ")))
}
