package netio

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

func TestClientsAreServedBesideManySilentOnes(t *testing.T) { // seed:Q1
	simtest.Slow(t)
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		var senders []*testClient
		for i := range 400 {
			switch p := n.dial(); i % 4 {
			case 0: // silent
			case 1: // sends an incomplete command
				p.send("*1\r\n$4\r\nPI")
			default:
				senders = append(senders, p)
			}
		}
		for _, p := range senders {
			p.send(request("PING"))
		}
		for i, p := range senders {
			assert.Equal(t, "+PONG\r\n", p.read(), "sender %d", i)
		}
		n.until("know the silent ones too", func() bool { return n.figure("clients", "connected_clients") == 401 })
	})
}

// conversation is a pipeline with the expected replies.
type conversation struct{ in, out string }

func (c *conversation) add(reply string, args ...string) {
	c.in += request(args...)
	c.out += reply
}

func TestRepliesDoNotDependOnHowCommandsArrive(t *testing.T) { // seed:P1, seed:P4, seed:P5, seed:Q2, seed:Q4
	var c conversation
	c.add("+OK\r\n", "SET", "k", "v")
	c.add("$1\r\nv\r\n", "get", "k")
	c.add("-ERR unknown command 'foo', with args beginning with: 'a' 'b' \r\n", "foo", "a", "b")
	c.add("-ERR wrong number of arguments for 'get' command\r\n", "GET")
	c.add("*2\r\n$3\r\ndir\r\n$1\r\n.\r\n", "CONFIG", "GET", "dir")
	c.add("+OK\r\n", "SET", "bin\x00\r\n", "\xff\r\n$3\r\n")
	c.add("$7\r\n\xff\r\n$3\r\n\r\n", "GET", "bin\x00\r\n")
	c.in += "*0\r\n*-1\r\n\r\nset 'in line' \"\\x41\\n\"\r\nGET \"in line\"\n"
	c.out += "+OK\r\n$2\r\nA\n\r\n"
	c.add("$-1\r\n", "GET", "none")
	c.in += "*2\r\n$5\r\nHELLO\r\n$1\r\n3\r\n"
	c.out += "%7\r\n" // the rest of HELLO's reply has the client's id
	after := conversation{}
	after.add("_\r\n", "GET", "none")
	after.add("%1\r\n$3\r\ndir\r\n$1\r\n.\r\n", "CONFIG", "GET", "dir")
	after.add("*2\r\n$1\r\nv\r\n_\r\n", "MGET", "k", "none")
	after.add("+OK\r\n", "QUIT")
	ignored := request("SET", "k", "after QUIT")

	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		check := func(p *testClient) {
			t.Helper()
			got := p.rest()
			assert.True(t, strings.HasPrefix(got, c.out), "got %q\nwant %q", got, c.out)
			assert.True(t, strings.HasSuffix(got, after.out), "got %q\nwant %q", got, after.out)
		}
		whole := n.dial()
		whole.send(c.in + after.in + ignored)
		check(whole)

		bytewise := n.dial()
		for _, b := range []byte(c.in + after.in) {
			bytewise.send(string([]byte{b}))
		}
		check(bytewise)
		assert.Equal(t, bulk("v"), n.ask("GET", "k"))
	})
}

func TestAProtocolErrorGetsAReplyAndEndsTheConnection(t *testing.T) { // seed:P3
	for _, tt := range []struct{ in, want string }{
		{"*x\r\n", "-ERR Protocol error: invalid multibulk length\r\n"},
		{"*2147483648\r\n", "-ERR Protocol error: invalid multibulk length\r\n"},
		{"*1\r\nx\r\n", "-ERR Protocol error: expected '$', got 'x'\r\n"},
		{"*1\r\n$-1\r\n", "-ERR Protocol error: invalid bulk length\r\n"},
		{"*1\r\n$536870913\r\n", "-ERR Protocol error: invalid bulk length\r\n"},
		{"PING \"x\r\n", "-ERR Protocol error: unbalanced quotes in request\r\n"},
		{strings.Repeat("x", 65<<10), "-ERR Protocol error: too big inline request\r\n"},
		{"POST / HTTP/1.1\r\n", ""},
		{"GET / HTTP/1.1\r\nHost: x\r\n", "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n" +
			"This port is for Redis clients. The setting http-port opens one for browsers.\n"},
	} {
		t.Run(fmt.Sprintf("%.20q", tt.in), func(t *testing.T) {
			onBothPaths(t, func(t *testing.T, network string) {
				n := startNode(t, network)
				p := n.dial()
				p.send(request("ECHO", "before") + tt.in)
				assert.Equal(t, bulk("before")+tt.want, p.rest())
				n.ask("PING")
				n.alone()
			})
		})
	}
}

// TestHalfClosedClientsGetAllTheirReplies has clients that send a pipeline and close their sending side.
// Both may arrive before the server reads.
func TestHalfClosedClientsGetAllTheirReplies(t *testing.T) {
	simtest.Slow(t)
	large := strings.Repeat("large", 40_000)
	var c conversation
	for i := range 100 {
		v := fmt.Sprint("value ", i)
		c.add("+OK\r\n", "SET", "k", v)
		c.add(bulk(v), "GET", "k")
		c.add("+OK\r\n", "MSET", "a", v, "b", v, "c", v)
		if i%50 == 0 {
			c.add(bulk(large), "GET", "large")
		}
		c.add(bulk(v), "ECHO", v)
	}
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		n.ask("SET", "large", large)
		var wg sync.WaitGroup
		for i := range 50 {
			p, c := n.dial(), c
			c.in = strings.ReplaceAll(c.in, "$1\r\nk\r\n", "$2\r\n"+fmt.Sprintf("%02d", i)+"\r\n") // a separate key for each client
			wg.Go(func() {
				p.send(c.in)
				p.closeWrite()
				assert.True(t, c.out == p.rest(), "client %d misses replies", i)
			})
		}
		wg.Wait()
		n.alone()
	})
}

// TestLongRepliesOfSeveralOwnersStayWhole checks long replies that refer to the buffers of a round, because
// the next round reuses these buffers.
func TestLongRepliesOfSeveralOwnersStayWhole(t *testing.T) { // seed:P5
	simtest.Slow(t)
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		var c conversation
		for i := range 40 {
			k := fmt.Sprint("key:", i)
			v := strings.Repeat(fmt.Sprintf("%02d", i), 2000)
			n.ask("SET", k, v)
			c.in += strings.Repeat(request("GET", k), 40)
			c.out += strings.Repeat(bulk(v), 40)
		}
		p := n.dial()
		var wg sync.WaitGroup
		wg.Go(func() { p.send(strings.Repeat(c.in, 3)) })
		got := make([]byte, len(c.out))
		for i := range 3 {
			_, err := io.ReadFull(p.in, got)
			assert.NoError(t, err)
			assert.True(t, c.out == string(got), "time %d", i)
		}
		wg.Wait()
	})
}

func TestAnIncompleteCommandIsNotRunWhenTheClientLeaves(t *testing.T) { // seed:Q7
	simtest.Slow(t)
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		for _, half := range []string{
			"*", "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$100\r\nhalf",
			"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1000000\r\n" + strings.Repeat("x", 500_000),
			"SET k 'half",
		} {
			p := n.dial()
			id := p.id()
			p.send(request("SET", "done", half) + half)
			assert.Equal(t, "+OK\r\n", p.read())
			n.received(id, len(half))
			_ = p.Close()
			n.alone()
			assert.Equal(t, bulk(half), n.ask("GET", "done"), "the complete command must run")
			assert.Equal(t, ":0\r\n", n.ask("EXISTS", "k"), "the incomplete command must not run")
		}
	})
}

func TestPushesReachAnIdleClient(t *testing.T) {
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		p := n.dial()
		c := n.client(p.id())
		for i := range 100 {
			message := fmt.Sprintf(">2\r\n$7\r\nmessage\r\n:%d\r\n", i)
			assert.True(t, n.push(c, message))
			assert.Equal(t, message, p.read())
		}
		assert.Equal(t, "+PONG\r\n", p.do("PING"), "the connection must still work")
	})
}

func TestPushesArriveBetweenReplies(t *testing.T) {
	const message, pushes, commands = ">2\r\n$7\r\nmessage\r\n$5\r\nhello\r\n", 1000, 5000
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		p := n.dial()
		c := n.client(p.id())
		var wg sync.WaitGroup
		wg.Go(func() {
			for range pushes {
				assert.True(t, n.push(c, message))
			}
		})
		wg.Go(func() { p.send(strings.Repeat(request("ECHO", "reply"), commands)) })
		counts := map[string]int{}
		for range pushes + commands {
			counts[p.read()]++
		}
		assert.Equal(t, map[string]int{message: pushes, bulk("reply"): commands}, counts)
		wg.Wait()
	})
}
