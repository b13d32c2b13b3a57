package importio

import (
	"io"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/netio/outbound"
)

var testMark = strings.Repeat("0123456789", 4)

// sourceSending returns a connection on which the pieces arrive in separate reads, followed by the end of the input.
func sourceSending(t *testing.T, pieces ...string) *sourceConn {
	near, far := net.Pipe()
	t.Cleanup(func() { _ = near.Close() })
	go func() {
		defer far.Close()
		for _, piece := range pieces {
			_, _ = io.WriteString(far, piece) // fails if the test has stopped reading
		}
	}()
	buffer := make([]byte, 0, sourceBuffer)
	c := &sourceConn{RedisConn: &outbound.RedisConn{Conn: outbound.NewConn(t.Context(), near), Buf: buffer}}
	c.In = buffer
	return c
}

func unknownSpace() int64 { return 0 }

func TestADisklessDumpEndsAtItsMarkWhereverReadsEnd(t *testing.T) {
	dump := "REDIS" + testMark[:markLength-1] + "end"
	input := dump + testMark + "PING"
	for cut := 1; cut < len(dump+testMark); cut++ {
		var file strings.Builder
		c := sourceSending(t, input[:cut], input[cut:])
		size, _, err := c.copyDiskless(&file, []byte(testMark), unknownSpace, func(int64) {})
		require.NoError(t, err)
		require.Equal(t, dump, file.String())
		require.EqualValues(t, len(dump), size)
		require.Equal(t, "PING", string(c.In), "the writes that follow")

		_, lost, err := sourceSending(t, input[:cut]).copyDiskless(&file, []byte(testMark), unknownSpace, func(int64) {})
		require.Error(t, err)
		require.True(t, lost)
	}
}

func TestADisklessDumpStopsBeforeItFillsTheDisk(t *testing.T) {
	c := sourceSending(t, strings.Repeat("x", 3*diskCheckBytes), testMark)
	var written int64
	free := func() int64 { return 260<<20 - written }
	_, lost, err := c.copyDiskless(io.Discard, []byte(testMark), free, func(size int64) { written = size })
	assert.ErrorContains(t, err, "MB left after receiving 8 MB")
	assert.False(t, lost, "another attempt would fail too")
}
