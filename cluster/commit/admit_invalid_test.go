package commit

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAWriteThatWillFailIsNotRefusedForItsOffset(t *testing.T) {
	for _, tt := range []struct{ before, command, want string }{
		{"incr n", "setbit k 1234567890123456789 1", "ERR bit offset"},
		{"incr n", "setbit k 4000000000 2", "ERR bit is not"},
		{"incr n", "setbit list 4000000000 1", "WRONGTYPE"},
		{"del list", "setbit list 4000000000 1", "OOM"},
	} {
		l := withCredit(600_000)
		l.room.Reach, l.room.Limit = 1<<20, 1<<20
		l.send("rpush list x")
		l.drain()
		c := l.add(l.request(tt.before, tt.command))
		l.drain()
		replies := c.replies()
		require.Len(t, replies, 2, tt.command)
		assert.Contains(t, replies[1], tt.want, tt.command)
	}
}
