package netio

import (
	"errors"
	"net"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// heap returns the memory in use after a collection, in bytes.
func heap() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapInuse + m.StackInuse)
}

const allowed = 64 << 20 // bytes that hostile clients may cost

func TestAnnouncedLengthsCostNoMemory(t *testing.T) { // seed:P2, seed:Q7
	simtest.Slow(t)
	for name, in := range map[string]string{
		"an array of a million":      "*1048576\r\n",
		"the longest array":          "*2147483647\r\n$4\r\nMGET\r\n",
		"a value of 512 MB":          "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$536870912\r\n",
		"a name of 512 MB":           "*1\r\n$536870912\r\nx",
		"a million values of 512 MB": "*1048576\r\n$4\r\nMSET\r\n$1\r\nk\r\n$536870912\r\n",
	} {
		t.Run(name, func(t *testing.T) {
			onBothPaths(t, func(t *testing.T, network string) {
				n := startNode(t, network)
				n.ask("PING")
				before := heap()
				for range 30 { // a million slices for each would take ten times the allowed memory
					p := n.dial()
					id := p.id()
					p.send(in)
					n.received(id, len(in))
				}
				assert.Less(t, heap()-before, int64(allowed))
				assert.Equal(t, "+PONG\r\n", n.ask("PING"), "other clients must be served")
			})
		})
	}
}

// flood sends in up to times times and never reads. It stops when the node takes no more, and returns the
// bytes sent.
func flood(n *testNode, p *testClient, id int64, in string, times int) (sent int, stuck bool) {
	taken := make(chan int, 1)
	go func() {
		for sent := range times {
			if _, err := p.Write([]byte(in)); err != nil {
				taken <- sent
				return
			}
		}
		taken <- times
	}()
	for still, last := 0, -1; still < 300; still++ {
		select {
		case sent := <-taken:
			if sent == times {
				return sent, false
			}
			// On a slow machine this loop takes longer than fullWait, so the node has disconnected the client.
			n.until("the reason in the log", func() bool { return strings.Contains(n.log.String(), overfull) })
			return sent, true
		default:
		}
		if now := n.field(id, "tot-net-in") + n.field(id, "tot-net-out"); now != last {
			still, last = 0, now
		}
	}
	// The node reads no more: end the blocked write.
	require.NoError(n.t, p.SetWriteDeadline(time.Unix(1, 0)))
	return <-taken, true
}

func TestTheServerStopsReadingFromAClientThatNeverReads(t *testing.T) { // seed:Q7
	simtest.Slow(t)
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network, "--client-query-buffer-limit", "1mb")
		n.ask("SET", "k", strings.Repeat("v", 1000))
		before := heap()
		p := n.dial()
		id := p.id()
		const batch, batches = 1000, 1000
		_, stuck := flood(n, p, id, strings.Repeat(request("GET", "k"), batch), batches)
		assert.True(t, stuck, "a million GETs of 1 kB were taken and no reply was read")
		assert.Less(t, heap()-before, int64(allowed))
		assert.Equal(t, "+PONG\r\n", n.ask("PING"), "other clients must be served")

		_ = p.Close()
		n.alone()
		n.until("free the memory", func() bool { return heap()-before < 4<<20 })
	})
}

func TestAClientThatReadsLateGetsEveryReply(t *testing.T) { // seed:Q7, seed:P5
	simtest.Slow(t)
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		value := strings.Repeat("v", 1000)
		n.ask("SET", "k", value)
		p := n.dial()
		const commands = 20_000 // the replies are longer than the buffers of the sockets
		var wg sync.WaitGroup
		wg.Go(func() {
			p.send(strings.Repeat(request("GET", "k"), commands))
			p.closeWrite()
		})
		p.begins()
		want := bulk(value)
		for i := range commands {
			require.True(t, want == p.read(), "reply %d", i)
		}
		assert.Empty(t, p.rest())
		wg.Wait()
	})
}

func TestSlowSendersDelayNobody(t *testing.T) { // slowloris
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		var slow []*testClient
		for range simtest.Rounds(40) {
			slow = append(slow, n.dial())
		}
		in := request("SET", "slow", "value") + "PING\r\n"
		for _, b := range []byte(in) {
			for _, p := range slow {
				p.send(string([]byte{b}))
			}
			require.Equal(t, "+PONG\r\n", n.ask("PING"))
		}
		for _, p := range slow {
			assert.Equal(t, "+OK\r\n", p.read())
			assert.Equal(t, "+PONG\r\n", p.read())
		}
	})
}

func TestAClientThatNeverReadsIsCutOff(t *testing.T) { // seed:Q7
	simtest.Slow(t)
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		n.ask("SET", "large", strings.Repeat("v", 1<<20))
		c := n.node.Connect("test", "test") // without a socket, so the limit does not apply to it
		c.Open()
		defer c.Close()
		limit := func(millis string) {
			(&direct{c: c}).run([]byte(request("CONFIG", "SET", "client-write-timeout", millis)))
		}
		for name, in := range map[string]string{
			"small replies": strings.Repeat(request("ECHO", strings.Repeat("v", 5000)), 100),
			"large values":  strings.Repeat(request("GET", "large"), 100),
		} {
			p := n.dial()
			id := p.id()
			limit("50")
			go func() {
				for {
					if _, err := p.Write([]byte(in)); err != nil {
						return
					}
				}
			}()
			n.log.wait(t, "client disconnected", "client="+decimal(id), "client-write-timeout")
			limit("60000")
			n.until("forget "+name, func() bool { return n.line(id) == "" })
			p.ended()
		}
	})
}

// fullSocket accepts only a few bytes of each write before the deadline passes.
type fullSocket struct {
	net.Conn
	takes []int // bytes accepted by each write; the last value repeats
	taken int
	cut   bool // a write was longer than the bytes accepted
}

func (s *fullSocket) Write(p []byte) (int, error) {
	n := min(len(p), s.takes[0])
	if len(s.takes) > 1 {
		s.takes = s.takes[1:]
	}
	s.taken += n
	if n < len(p) {
		s.cut = true
		return n, os.ErrDeadlineExceeded
	}
	return n, nil
}

// TestSlowReaderIsNotCutOffWhileItReads checks that the write timeout applies to clients that read nothing,
// not to a large value on a slow line.
func TestSlowReaderIsNotCutOffWhileItReads(t *testing.T) { // seed:Q7
	client := startNode(t, "unix").node.Connect("test", "test")
	for _, tt := range []struct {
		name  string
		takes []int
		fails bool
	}{
		{"a little each time", []int{1000}, false},
		{"all at once", []int{1 << 20}, false},
		{"then nothing", []int{1000, 2000, 0}, true},
		{"nothing", []int{0}, true},
	} {
		for _, blob := range []bool{false, true} {
			socket := &fullSocket{takes: tt.takes}
			o := output{nc: socket, limit: func() {}, client: client}
			value := make([]byte, 100_000)
			if blob {
				o.get().Blob(value)
			} else {
				o.get().Bulk(value)
			}
			all := o.get().Len()
			o.flush()
			if tt.fails {
				assert.ErrorIs(t, o.err, os.ErrDeadlineExceeded, tt.name)
				continue
			}
			assert.NoError(t, o.err, tt.name)
			assert.Equal(t, all, socket.taken, tt.name)
		}
	}
}

// TestTLSIsWrittenInPieces checks that each TLS write is small and has its own deadline, because it cannot
// continue after a timeout.
func TestTLSIsWrittenInPieces(t *testing.T) { // seed:Q7
	client := startNode(t, "unix").node.Connect("test", "test")
	for _, blob := range []bool{false, true} {
		socket := &fullSocket{takes: []int{tlsPiece}}
		o := output{nc: socket, sealed: true, limit: func() {}, client: client}
		value := make([]byte, 10*tlsPiece)
		if blob {
			o.get().Blob(value)
		} else {
			o.get().Bulk(value)
		}
		all := o.get().Len()
		o.flush()
		assert.NoError(t, o.err)
		assert.Equal(t, all, socket.taken)
		assert.False(t, socket.cut, "a write was longer than a piece")
	}
}

func TestQueryBufferIsBounded(t *testing.T) {
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network, "--client-query-buffer-limit", "1mb")
		p := n.dial()
		id := p.id()
		go func() { _, _ = p.Write([]byte(request("SET", "k", strings.Repeat("x", 4<<20)))) }()
		n.log.wait(t, "client-query-buffer-limit", "client="+decimal(id))
		p.ended()
		assert.Equal(t, ":0\r\n", n.ask("EXISTS", "k"))
		n.alone()
	})
}

func TestClosedConnectionsFreeTheirMemory(t *testing.T) { // seed:Q7
	simtest.Slow(t)
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		n.ask("PING")
		before, goroutines := heap(), runtime.NumGoroutine()
		for range 10 {
			var peers []*testClient
			for range 50 {
				p := n.dial()
				p.send(request("SET", "k", "v") + "*2\r\n$3\r\nGE")
				peers = append(peers, p)
			}
			for i, p := range peers {
				assert.Equal(t, "+OK\r\n", p.read())
				if tcp, ok := p.Conn.(*net.TCPConn); ok && i%2 == 0 {
					_ = tcp.SetLinger(0) // a reset
				}
				require.NoError(t, errors.Join(p.Close()))
			}
		}
		n.alone()
		n.until("end the goroutines", func() bool { return runtime.NumGoroutine() <= goroutines+5 })
		left := int64(4 << 20)
		if network == "tls" {
			left = 10 << 20 // the test keeps its own ends until its cleanup
		}
		n.until("free the memory", func() bool { return heap()-before < left })
	})
}
