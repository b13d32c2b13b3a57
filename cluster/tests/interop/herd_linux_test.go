//go:build interop

package interop

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// herd is a large number of clients on one thread, which uses epoll. So it takes little processor time from the server.
type herd struct {
	b       *testing.B
	epoll   int
	clients []int
	left    []int // by descriptor: bytes of the reply that have not arrived
}

// newHerd connects n clients. Each of them has received a reply.
func newHerd(b *testing.B, address string, n int) *herd {
	at, err := net.ResolveTCPAddr("tcp4", address)
	require.NoError(b, err)
	to := &syscall.SockaddrInet4{Port: at.Port, Addr: [4]byte(at.IP.To4())}
	h := &herd{b: b}
	h.epoll, err = syscall.EpollCreate1(syscall.EPOLL_CLOEXEC)
	require.NoError(b, err)
	b.Cleanup(func() {
		for _, fd := range append(h.clients, h.epoll) {
			_ = syscall.Close(fd)
		}
	})
	for range n {
		fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
		require.NoError(b, err)
		h.clients = append(h.clients, fd)
		require.NoError(b, syscall.Connect(fd, to))
		require.NoError(b, syscall.EpollCtl(h.epoll, syscall.EPOLL_CTL_ADD, fd, &syscall.EpollEvent{Events: syscall.EPOLLIN, Fd: int32(fd)}))
	}
	h.left = make([]int, slices.Max(h.clients)+1)
	h.ask(request("PING"), "+PONG\r\n")
	return h
}

// ask lets all clients send a command at once, and returns the time until the last one has its reply.
func (h *herd) ask(command, reply string) time.Duration {
	began, input := time.Now(), []byte(command)
	for _, fd := range h.clients {
		h.left[fd] = len(reply)
		_, err := syscall.Write(fd, input)
		require.NoError(h.b, err)
	}
	events, buffer := make([]syscall.EpollEvent, 1024), make([]byte, len(reply)+1)
	for waiting := len(h.clients); waiting > 0; {
		n, err := syscall.EpollWait(h.epoll, events, -1)
		if err == syscall.EINTR {
			continue
		}
		require.NoError(h.b, err)
		for _, e := range events[:n] {
			got, err := syscall.Read(int(e.Fd), buffer)
			if err != nil || got == 0 || string(buffer[:got]) != reply[len(reply)-h.left[e.Fd]:][:got] {
				h.b.Fatalf("a client got %q, %v; want %q", buffer[:got], err, reply)
			}
			if h.left[e.Fd] -= got; h.left[e.Fd] == 0 {
				waiting--
			}
		}
	}
	return time.Since(began)
}

// BenchmarkHerd lets 9,900 clients ask for one key at once, first while the cache does not have it, and then while it does. The web
// service behind the cache needs some time for its answer. The metrics are medians in milliseconds: the time from the first question
// until the last client has its reply, without the time of the service, and the processor time of the server. MB-server is the
// memory of the server at the end.
//
//	go test -tags interop ./cluster/tests/interop -run - -bench Herd -benchtime 20x
func BenchmarkHerd(b *testing.B) {
	for _, needs := range []time.Duration{0, time.Second} {
		b.Run("service="+needs.String(), func(b *testing.B) {
			var asked atomic.Int64
			service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				asked.Add(1)
				<-time.After(needs)
				_, _ = w.Write([]byte("19.90"))
			}))
			defer service.Close()
			p := startProcess(b, "--save", "", "--origin", "price:*", service.URL+"/$1", "ttl", "1h", "timeout", "1m")
			server, clients := &rival{b: b, pid: p.Pid()}, newHerd(b, p.addr.String(), 9_900)
			times := map[string][]time.Duration{}
			for i := range b.N {
				command := request("GET", fmt.Sprint("price:", i))
				for _, state := range []string{"missing", "present"} {
					before := server.cpu()
					took := clients.ask(command, bulk("19.90"))
					if state == "missing" {
						took -= needs
					}
					times[state] = append(times[state], took)
					times[state+"-cpu"] = append(times[state+"-cpu"], server.cpu()-before)
				}
				require.EqualValues(b, i+1, asked.Load(), "a missing key must be loaded once")
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(float64(p.resident())/(1<<20), "MB-server")
			for name, all := range times {
				slices.Sort(all)
				b.ReportMetric(float64(all[len(all)/2].Microseconds())/1e3, "ms-"+name)
			}
		})
	}
}
