package entry

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/resp"
)

func TestAnOutlineCoversAllWritesOfAnEntry(t *testing.T) {
	data := make([]byte, PrefixBytes)
	SetTime(data, 7)
	flush := emptyingRows[0].Name
	for _, command := range []string{"set k v", flush + " 0", "get k", "incr n", "set k w"} {
		data = resp.AppendCommandString(data, strings.Fields(command)...)
	}
	assert.Equal(t, Outline{Time: 7, Commands: []string{"set", flush, "incr"}, Flushes: true}, OutlineOf(data))
}
