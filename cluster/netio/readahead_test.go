package netio

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// The commands and the replies of these pipelines each exceed the buffers of two sockets.
const (
	longPipeline = 1000
	pageBytes    = 20_000
)

func TestAClientMayWriteItsWholePipelineBeforeItReads(t *testing.T) {
	simtest.Slow(t)
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network, "--requirepass", "secret", "--client-write-timeout", "5s")
		p := n.dial()
		var pipeline strings.Builder
		pipeline.WriteString(request("AUTH", "secret"))
		page := func(i int) string { return strings.Repeat(string(rune('a'+i%26)), pageBytes+i%2*pageBytes) }
		for i := range longPipeline {
			pipeline.WriteString(request("SET", "page", page(i)) + request("GET", "page"))
			if i == longPipeline/2 {
				pipeline.WriteString(request("BLPOP", "nothing", "0.001"))
			}
		}
		p.send(pipeline.String())
		require.Equal(t, "+OK\r\n", p.read())
		for i := range longPipeline {
			require.Equal(t, "+OK\r\n", p.read())
			require.True(t, bulk(page(i)) == p.read(), "reply %d", i)
			if i == longPipeline/2 {
				require.Equal(t, "*-1\r\n", p.read())
			}
		}
		assert.Contains(t, p.do("CLIENT", "INFO"), " qbuf=26 ", "only this command is left")
	})
}

func TestAPipelineBeyondTheQueryBufferLimitEndsItsClient(t *testing.T) {
	simtest.Slow(t)
	n := startNode(t, "tcp", "--client-query-buffer-limit", "1mb")
	p := n.dial()
	id := p.id()
	_, err := p.Write([]byte(strings.Repeat(request("ECHO", strings.Repeat("v", pageBytes)), 4*longPipeline)))
	require.Error(t, err)
	n.log.wait(t, "client disconnected", "client="+decimal(id), "client-query-buffer-limit")
	assert.Contains(t, n.ask("INFO", "stats"), "client_query_buffer_limit_disconnections:1\r\n")
}
