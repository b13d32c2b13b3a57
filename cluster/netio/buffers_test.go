package netio

import (
	"crypto/tls"
	"fmt"
	"io"
	"math"
	"net"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

func TestClientListShowsTheSizeOfBuffers(t *testing.T) { // seed:C7
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		n.ask("SET", "k", strings.Repeat("v", 20_000))
		p, stuck := n.dial(), n.dial()
		id, stuckID := p.id(), stuck.id()
		n.until("wait", func() bool {
			return n.field(id, "qbuf") == 0 && (n.field(id, "tot-mem") == 8<<10 || network == "tls")
		})

		p.send(request("SET", "half", strings.Repeat("v", 20_000))[:10_000])
		n.until("show 10,000 bytes in a block of 32 KiB", func() bool {
			f := n.fields(id, "qbuf", "qbuf-free", "tot-mem")
			return f[0] == 10_000 && f[1] == 22_768 && (f[2] == 8<<10+32<<10 || network == "tls" && f[2] > 8<<10+32<<10)
		})
		n.until("count the block", func() bool { return n.figure("memory", "mem_clients_normal") >= 16<<10+32<<10 })

		stuck.send(strings.Repeat(request("GET", "k"), 1000))      // never reads the replies
		n.until("CLIENT LIST shows pending replies", func() bool { // at first the socket takes them
			f := n.fields(stuckID, "obl", "omem", "tot-mem")
			return f[0] > 0 && f[1] >= min(f[0], pooledOutput) && f[2] > f[1]
		})
		n.until("show the push that waits", func() bool {
			n.push(n.client(stuckID), "+pushed\r\n")
			return n.field(stuckID, "oll") == 1
		})
	})
}

// figure returns a whole number of INFO.
func (n *testNode) figure(section, name string) (value int) {
	_, after, _ := strings.Cut(n.ask("INFO", section), "\r\n"+name+":")
	_, err := fmt.Sscan(after, &value)
	assert.NoError(n.t, err, name)
	return value
}

func TestReadsAndWritesAreCounted(t *testing.T) {
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		p := n.dial()
		const rounds = 50
		for range rounds {
			p.do("PING")
		}
		assert.GreaterOrEqual(t, n.figure("stats", "total_reads_processed"), rounds)
		assert.GreaterOrEqual(t, n.figure("stats", "total_writes_processed"), rounds)
	})
}

// An idle connection holds no buffer, also after a large request and large replies: neither by its own account in CLIENT
// LIST nor by the size of the heap.
func TestAnIdleConnectionHoldsNoBuffer(t *testing.T) {
	simtest.Slow(t)
	const connections, size = 10, 1 << 20
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		n.ask("SET", "part", strings.Repeat("p", 10_000))
		copies := strings.Fields("MGET" + strings.Repeat(" part", 1+size/10_000))
		small := func(p *testClient) { assert.Equal(t, "+PONG\r\n", p.do("PING")) }
		large := func(p *testClient) {
			assert.Equal(t, "+OK\r\n", p.do("SET", "key", strings.Repeat("v", size)))
			assert.Greater(t, len(p.do("GET", "key")), size)
			assert.Equal(t, ":1\r\n", p.do("DEL", "key"))
			assert.Greater(t, len(p.do(copies...)), size)
		}
		large(n.dial()) // the first client also pays for tables of the node
		for _, tt := range []struct {
			name      string
			use       func(*testClient)
			most, tls int // bytes for both ends of a connection; crypto/tls keeps buffers for its largest records
		}{{"small", small, 24 << 10, 45 << 10}, {"large", large, 24 << 10, 160 << 10}} {
			if network == "tls" {
				tt.most = tt.tls
			}
			// The rest of the process may allocate during one measurement, but not during all of them.
			each := math.MaxInt
			for attempt := 0; attempt < 10 && each > tt.most; attempt++ {
				before := liveBytes()
				var peers []*testClient
				for range connections {
					p := n.dial()
					id := p.id()
					tt.use(p)
					peers = append(peers, p)
					n.until("release its buffers", func() bool {
						f := n.fields(id, "qbuf", "qbuf-free", "omem", "tot-mem")
						return slices.Equal([]int{0, 0, 0}, f[:3]) && (f[3] == 8<<10 || network == "tls")
					})
				}
				each = min(each, (liveBytes()-before)/connections)
				runtime.KeepAlive(peers)
			}
			assert.LessOrEqual(t, each, tt.most, "bytes that a connection occupies after %s values", tt.name)
		}
	})
}

// liveBytes returns the memory of the heap that is in use.
func liveBytes() int {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // the first collection keeps the contents of sync.Pool
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

func TestTheMemoryOfTLSIsCounted(t *testing.T) {
	simtest.Slow(t)
	const connections = 30
	n := startNode(t, "tls")
	for _, size := range []int{1, 100_000} {
		var sockets []net.Conn
		connect := func() {
			nc := must(tls.Dial("tcp", n.addr.String(), clientTLS()))
			must(nc.Write([]byte(request("SET", "k", strings.Repeat("v", size)))))
			must(io.ReadFull(nc, make([]byte, len("+OK\r\n"))))
			sockets = append(sockets, nc.NetConn()) // the client's state of TLS becomes garbage
		}
		connect()
		heap, counted := liveBytes(), n.figure("memory", "mem_clients_normal")
		for range connections {
			connect()
		}
		heap, counted = (liveBytes()-heap)/connections, (n.figure("memory", "mem_clients_normal")-counted)/connections
		t.Logf("after a value of %d bytes, a connection has %d bytes and counts as %d", size, heap, counted)
		assert.GreaterOrEqual(t, counted, heap*3/4, "after a value of %d bytes", size)
		t.Cleanup(func() {
			for _, socket := range sockets {
				_ = socket.Close()
			}
		})
	}
}
