//go:build processes

package processes

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// lightLoad is the traffic of web pages that make one request after the other.
type lightLoad struct {
	name     string
	pages    int // in a second
	requests int // of a page
	connects bool
}

var lightLoads = []lightLoad{{"single", 2000, 1, false}, {"pages", 40, 50, false}, {"connecting", 100, 20, true}}

// BenchmarkLightLoad compares the CPU time and the latency of servers that mostly wait. It needs taskset, REDIS8, and
// the flags of BenchmarkFullCache. .docs/performance.md has the method.
func BenchmarkLightLoad(b *testing.B) {
	prefixes, values := realValues(b)
	keys := hitWorkloads(b)[0].Keys
	lru := []string{"--maxmemory", "12mb", "--maxmemory-policy", "allkeys-lru"}
	recommended := slices.Concat(lru[:2], []string{"--maxmemory-policy", "allkeys-lhd", "--compression", "yes"})
	for _, setup := range []struct {
		name, mode  string
		redis, duva []string
	}{
		{"standalone", "alone", nil, nil},
		{"full-cache", "alone", lru, recommended},
		{"replicated", "replicated", nil, nil},
		{"lease-all", "replicated", nil, []string{"--reads", "lease-all"}},
	} {
		b.Run(setup.name, func(b *testing.B) {
			caches := []*fullCache{
				{name: "redis", deployment: deployRedis(b, setup.mode, setup.redis)},
				{name: "duva", deployment: deployDuva(b, setup.mode, setup.duva)},
			}
			for _, c := range caches {
				for range plainShape.clients {
					c.connections = append(c.connections, proctest.Connect(b, "tcp", c.entry))
				}
			}
			reads := lookAside{keys: keys, copies: 1, prefixes: prefixes, values: values}
			replayInTurns(b, caches, &reads, fillingShape, 192_000)
			for _, c := range caches {
				c.pin()
			}
			pause(3 * time.Second) // the work that the filling has left ends
			for _, load := range lightLoads {
				if setup.redis == nil { // only a full cache has misses
					reads.taken = 0
					reads.keys = slices.DeleteFunc(slices.Clone(keys[:192_000]), expiresSoon)
				}
				b.Run(load.name, func(b *testing.B) { compareLightLoads(b, caches, &reads, load) })
			}
		})
	}
}

func compareLightLoads(b *testing.B, caches []*fullCache, reads *lookAside, load lightLoad) {
	const turns, turnsInASecond = 15, 5
	runtime.LockOSThread() // for good, so that no other goroutine inherits the core
	taskset(b, "-pc", "0", strconv.Itoa(syscall.Gettid()))
	shares, waits := make([][]float64, len(caches)), make([][]time.Duration, len(caches))
	for range turns {
		requests := reads.take(b, load.pages*load.requests/turnsInASecond)
		for i, c := range caches {
			before, began := c.exactCPUTime(), time.Now()
			waits[i] = append(waits[i], servePages(b, c.entry, load, requests)...)
			shares[i] = append(shares[i], 100*(c.exactCPUTime()-before).Seconds()/time.Since(began).Seconds())
		}
	}
	for i, c := range caches {
		slices.Sort(shares[i])
		slices.Sort(waits[i])
		b.ReportMetric(shares[i][turns/2], c.name+"-%core")
		b.ReportMetric(float64(waits[i][len(waits[i])/2].Microseconds()), c.name+"-p50-us")
		b.ReportMetric(float64(waits[i][len(waits[i])*99/100].Microseconds()), c.name+"-p99-us")
	}
	b.ReportMetric(shares[1][turns/2]/shares[0][turns/2], "cpu/redis")
	b.ReportMetric(0, "ns/op")
}

// servePages sends look-aside requests in pages that begin at random times, and returns the wait for each GET.
func servePages(b *testing.B, address string, load lightLoad, requests []cacheRequest) (waits []time.Duration) {
	const thinking = 100 * time.Microsecond
	c, due := dialSpinning(b, address), time.Now()
	for page := range slices.Chunk(requests, load.requests) {
		due = due.Add(time.Duration(rand.ExpFloat64() * float64(time.Second) / float64(load.pages)))
		spinUntil(due)
		if load.connects {
			require.NoError(b, c.Close())
			c = dialSpinning(b, address)
		}
		for _, r := range page {
			began := time.Now()
			reply, err := c.Do("GET", r.key)
			waits = append(waits, time.Since(began))
			if err == nil && reply.Null {
				_, err = c.Do("SET", r.key, r.value, "EX", r.seconds)
			} else if string(reply.Text) != r.value {
				b.Fatalf("%s has a wrong value: %.80q, %v", r.key, reply.Text, err)
			}
			require.NoError(b, err)
			spinUntil(time.Now().Add(thinking))
		}
	}
	require.NoError(b, c.Close())
	return waits
}

func spinUntil(t time.Time) {
	for time.Now().Before(t) {
	}
}

// spinningConn never sleeps in a read. So a server need not wake its client, as with one on another machine.
type spinningConn struct {
	net.Conn // nil: the runtime's poller must not watch the socket, or each reply would wake a thread
	fd       int
}

func dialSpinning(b *testing.B, address string) *proctest.Client {
	to, err := net.ResolveTCPAddr("tcp4", address)
	require.NoError(b, err)
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	require.NoError(b, err)
	require.NoError(b, syscall.Connect(fd, &syscall.SockaddrInet4{Port: to.Port, Addr: [4]byte(to.IP.To4())}))
	require.NoError(b, syscall.SetsockoptInt(fd, syscall.IPPROTO_TCP, syscall.TCP_NODELAY, 1))
	return proctest.NewClient(spinningConn{fd: fd})
}

func (c spinningConn) Read(buffer []byte) (int, error) {
	for {
		switch n, _, err := syscall.Recvfrom(c.fd, buffer, syscall.MSG_DONTWAIT); {
		case err == syscall.EAGAIN:
		case err == nil && n == 0:
			return 0, io.EOF
		default:
			return max(n, 0), err
		}
	}
}

func (c spinningConn) Write(data []byte) (int, error) { return syscall.Write(c.fd, data) }
func (c spinningConn) Close() error                   { return syscall.Close(c.fd) }
func (spinningConn) SetDeadline(time.Time) error      { return nil }
func (spinningConn) SetReadDeadline(time.Time) error  { return nil }
func (spinningConn) SetWriteDeadline(time.Time) error { return nil }

// pin keeps the servers off the first core, which the client has. Otherwise the CPU time of a request varies threefold.
func (d *deployment) pin() {
	for _, p := range d.procs {
		if p != nil {
			taskset(d.t, "-apc", fmt.Sprintf("1-%d", runtime.NumCPU()-1), strconv.Itoa(p.Pid()))
		}
	}
}

func taskset(t testing.TB, args ...string) {
	out, err := exec.Command("taskset", args...).CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// exactCPUTime returns the CPU time of the present threads of all servers. That of used has steps of 10 ms.
func (d *deployment) exactCPUTime() (sum time.Duration) {
	for _, p := range d.procs {
		if p == nil {
			continue
		}
		files, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", p.Pid()))
		require.NoError(d.t, err)
		for _, file := range files {
			sum += time.Duration(numbersIn(d.t, file)[0])
		}
	}
	return sum
}
