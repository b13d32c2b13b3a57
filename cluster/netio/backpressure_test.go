package netio

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// infoNumber returns a field of INFO.
func (n *testNode) infoNumber(name string) int {
	n.t.Helper()
	match := regexp.MustCompile(`\n` + name + `:(\d+)`).FindStringSubmatch(n.ask("INFO"))
	require.NotNil(n.t, match, "INFO lacks %s", name)
	number, err := strconv.Atoi(match[1])
	require.NoError(n.t, err)
	return number
}

// stallUploads begins large requests that never end, until several of them wait.
func (n *testNode) stallUploads() {
	n.t.Helper()
	n.until("delay large requests", func() bool {
		for _, p := range []*testClient{n.dial(), n.dial(), n.dial(), n.dial()} {
			p.send("*3\r\n$3\r\nSET\r\n$7\r\nstalled\r\n$4000000\r\nv")
		}
		return n.infoNumber("backpressure_waiting_clients") >= 2
	})
}

func TestDelayedRequestsRunInTheirOrder(t *testing.T) {
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network, "--maxmemory", "100mb")
		value := strings.Repeat("0123456789", 3000)
		pipeline, transaction, leaver, short := n.dial(), n.dial(), n.dial(), n.dial()
		n.stallUploads()
		pipeline.send(request("SET", "k", value) + request("APPEND", "k", value[:9000]) + request("GET", "k"))
		transaction.send(request("MULTI") + request("APPEND", "t", value) + request("EXEC"))
		leaver.send(request("SET", "left", value))
		leaver.closeWrite()
		short.send(strings.Repeat(request("INCR", "n"), 1000))
		for i := range int64(1000) {
			require.Equal(t, ":"+decimal(i+1)+"\r\n", short.read())
		}
		assert.Equal(t, "+OK\r\n:39000\r\n"+bulk(value+value[:9000]), pipeline.read()+pipeline.read()+pipeline.read())
		assert.Equal(t, "+OK\r\n+QUEUED\r\n*1\r\n:30000\r\n", transaction.read()+transaction.read()+transaction.read())
		assert.Equal(t, "+OK\r\n", leaver.rest())
		assert.Equal(t, bulk(value), n.ask("GET", "left"))
		n.stallUploads() // the server stops while requests wait
	})
}

func TestClientsThatWaitForSomethingElseDelayNobody(t *testing.T) {
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network, "--maxmemory", "100mb")
		large := strings.Repeat("v", 2<<20) // two such requests take the whole share
		for i := range 2 {
			open := n.dial()
			open.do("MULTI")
			assert.Equal(t, "+QUEUED\r\n", open.do("SET", "k", large))
			deaf := n.dial()
			deaf.send(request("ECHO", large))
			deaf.begins()
			n.dial().send(request("BLPOP", large[:30_000], "0"))
			n.until("block", func() bool { return n.infoNumber("blocked_clients") == i+1 })
		}
		n.ask("CLIENT", "PAUSE", "100000", "WRITE")
		for i := range 2 {
			n.dial().send(request("SET", "k", large))
			n.until("pause", func() bool { return n.infoNumber("blocked_clients") == i+3 })
		}
		assert.Equal(t, bulk(large[:50_000]), n.ask("ECHO", large[:50_000]))
		assert.Zero(t, n.infoNumber("backpressure_delayed_requests"))
		n.ask("CLIENT", "KILL", "TYPE", "normal")
	})
}
