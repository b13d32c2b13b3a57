//go:build processes

package processes

import (
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// proxyHost has the proxies of the nodes that announce it. Each proxy uses the port of its node.
const proxyHost = "127.0.0.2"

// proxied returns the address on proxyHost for that of a node.
func proxied(address string) string {
	_, port, _ := net.SplitHostPort(address)
	return net.JoinHostPort(proxyHost, port)
}

// slowLink is a proxy in front of a node's cluster port. Its connections share a rate, and each has a delay.
type slowLink struct {
	carried atomic.Int64 // bytes in both directions

	mu    sync.Mutex
	shape linkShape
	free  time.Time // when the link has carried all bytes so far
}

type linkShape struct {
	rate  int           // bytes per second; 0: no limit
	delay time.Duration // in one direction
}

func startSlowLink(t testing.TB, from, to string) *slowLink {
	l := new(slowLink)
	listener, err := net.Listen("tcp", from)
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			in, err := listener.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("tcp", to)
			if err != nil {
				in.Close()
				continue
			}
			go l.carry(in, out)
			go l.carry(out, in)
		}
	}()
	return l
}

func (l *slowLink) set(shape linkShape) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.shape = shape
}

// reserve returns when some bytes have entered the link, and when they leave it.
func (l *slowLink) reserve(bytes int) (entered, due time.Time) {
	const slack = 10 * time.Millisecond // by which a late timer does not lower the rate
	l.carried.Add(int64(bytes))
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Until(l.free) < 0 {
		l.free = time.Now()
	}
	if l.shape.rate > 0 {
		l.free = l.free.Add(time.Duration(bytes) * time.Second / time.Duration(l.shape.rate))
	}
	return l.free.Add(-slack), l.free.Add(l.shape.delay)
}

// carry copies one direction of a connection.
func (l *slowLink) carry(from, to net.Conn) {
	type packet struct {
		data []byte
		due  time.Time
	}
	flight := make(chan packet, 1024) // beyond that the sender waits
	defer close(flight)
	go func() {
		defer to.Close()
		for p := range flight {
			pause(time.Until(p.due))
			_, _ = to.Write(p.data) // the other direction notices the end of the connection
		}
	}()
	buf := make([]byte, 16<<10)
	for {
		n, err := from.Read(buf)
		if err != nil {
			return
		}
		entered, due := l.reserve(n)
		flight <- packet{append([]byte(nil), buf[:n]...), due}
		pause(time.Until(entered))
	}
}
