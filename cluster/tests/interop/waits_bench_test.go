//go:build interop

package interop

import (
	"bytes"
	"flag"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var waitsSize = flag.Int("waits.size", 1_000_000, "elements of the largest keys in BenchmarkOthersWait; above 1000000 it leaves out redis-server, which would need minutes")

// BenchmarkOthersWait measures how long other clients wait while one client runs a long command: the longest of many GETs, and the time within
// which 99 of 100 end, both in milliseconds. The metrics that begin with idle are those of an equal time without the command: so long do
// other programs on the machine delay a GET.
//
//	go test -tags interop ./cluster/tests/interop -run - -bench OthersWait -benchtime 1x -waits.size 10000000
func BenchmarkOthersWait(b *testing.B) {
	size := *waitsSize
	p := startProcess(b, "--save", "")
	servers := []*rival{{b: b, pid: p.Pid(), address: p.addr.String()}}
	if size <= 1_000_000 {
		servers = append(servers, besideRedis(b))
	}
	for _, r := range servers {
		r.fill(size, "SADD", "a", func(i int) []string { return []string{"member " + strconv.Itoa(i)} })
		r.fill(size/2, "SADD", "b", func(i int) []string { return []string{"member " + strconv.Itoa(i+3*size/4)} })
		r.fill(size, "RPUSH", "list", func(i int) []string { return []string{"element " + strconv.Itoa(i)} })
		r.fill(size/2, "ZADD", "sorted", func(i int) []string { return []string{strconv.Itoa(i * 7 % size), "member " + strconv.Itoa(i)} })
	}
	many := func(command string, element func(i int) []string) [][]string {
		args := strings.Fields(command)
		for i := range 100_000 {
			args = append(args, element(i*7919%size)...)
		}
		return [][]string{args}
	}
	member := func(i int) []string { return []string{"member " + strconv.Itoa(i)} }
	other := func(i int) []string { return []string{"other " + strconv.Itoa(i)} }
	pair := func(i int) []string { return []string{strconv.Itoa(i), "other " + strconv.Itoa(i)} }
	for _, commands := range [][][]string{
		{{"LRANGE", "list", "0", "-1"}}, {{"SMEMBERS", "a"}}, {{"SAVE"}}, {{"SUNIONSTORE", "to", "a", "b"}}, {{"DEL", "to"}}, {{"DEL", "list"}},
		{{"MULTI"}, {"SUNIONSTORE", "to", "a", "b"}, {"EXEC"}}, {{"DUMP", "a"}}, {{"ZUNIONSTORE", "to", "2", "sorted", "b"}},
		{{"ZREMRANGEBYRANK", "to", "0", strconv.Itoa(size / 2)}}, {{"COPY", "sorted", "to", "REPLACE"}},
		many("SADD new", member), many("SADD a", other), many("SREM a", member), many("ZADD sorted", pair), many("ZREM sorted", member),
		many("MSET", pair), many("MGET", func(i int) []string { return pair(i)[:1] }), many("DEL", func(i int) []string { return pair(i)[:1] }),
		{{"FLUSHALL"}},
	} {
		reportWaits(b, servers, commands, anyGet)
	}
}

// BenchmarkOthersWaitForTypes is BenchmarkOthersWait for long commands on streams, for SORT with patterns, and for SETBIT in a string of 512 MB
// during a dump.
//
//	go test -tags interop ./cluster/tests/interop -run - -bench OthersWaitForTypes -benchtime 1x
func BenchmarkOthersWaitForTypes(b *testing.B) { // types:T20
	size := *waitsSize
	p := startProcess(b, "--save", "")
	servers := []*rival{{b: b, pid: p.Pid(), address: p.addr.String()}, besideRedis(b)}
	for _, r := range servers {
		c := r.dial()
		c.pipeline(size, func(i int) string { return request("XADD", "stream", "*", "field", "0123456789") })
		c.do("XGROUP", "CREATE", "stream", "g", "0")
		r.fill(size, "RPUSH", "numbers", func(i int) []string { return []string{strconv.Itoa(i)} })
		c.pipeline(size, func(i int) string { return request("SET", "weight_"+strconv.Itoa(i), strconv.Itoa(i*7919%size)) })
	}
	all := strconv.Itoa(size)
	for _, args := range [][]string{
		{"XREADGROUP", "GROUP", "g", "a", "STREAMS", "stream", ">"}, {"XAUTOCLAIM", "stream", "g", "b", "0", "0", "COUNT", all}, {"XREADGROUP", "GROUP", "g", "b", "STREAMS", "stream", "0"},
		{"XPENDING", "stream", "g", "-", "+", all}, {"XINFO", "STREAM", "stream", "FULL", "COUNT", "0"}, {"XTRIM", "stream", "MAXLEN", "10"}, {"XGROUP", "DELCONSUMER", "stream", "g", "b"},
		{"SORT", "numbers", "BY", "weight_*", "GET", "weight_*"}, {"SORT", "numbers", "BY", "weight_*", "LIMIT", "0", "10"}, {"SORT", "numbers", "GET", "weight_*", "STORE", "sorted"},
	} {
		reportWaits(b, servers, [][]string{args}, anyGet)
	}
	for _, r := range servers {
		r.dial().do("SETRANGE", "bits", strconv.Itoa(512<<20-1), "x")
	}
	reportWaits(b, servers, [][]string{{"SAVE"}}, func(i int) string { return request("SETBIT", "bits", strconv.Itoa(i*2_654_435_761%(512<<23)), "1") })
}

// anyGet returns a GET of one of a few keys.
func anyGet(i int) string { return request("GET", "key:"+strconv.Itoa(i%32)) }

// reportWaits runs commands, and reports how long another client has waited meanwhile.
func reportWaits(b *testing.B, servers []*rival, commands [][]string, other func(i int) string) {
	name := ""
	for _, args := range commands {
		name += strings.Join(args[:min(len(args), 6)], " ") + " "
	}
	b.Run(name, func(b *testing.B) {
		for i, r := range servers {
			idle, busy := r.waits(b.N, commands, other)
			name := []string{"", "redis-"}[i]
			b.ReportMetric(idle.p99, name+"idle-p99-ms")
			b.ReportMetric(idle.longest, name+"idle-ms")
			b.ReportMetric(busy.p99, name+"p99-ms")
			b.ReportMetric(busy.longest, name+"ms")
		}
		b.ReportMetric(0, "ns/op")
	})
}

// fill adds elements to a key.
func (r *rival) fill(size int, command, key string, element func(i int) []string) {
	c, err := net.Dial("tcp", r.address)
	require.NoError(r.b, err)
	defer c.Close()
	for i := 0; i < size; {
		var input strings.Builder
		for range 100 {
			args := []string{command, key}
			for range min(500, size-i) {
				args = append(args, element(i)...)
				i++
			}
			if len(args) > 2 {
				input.WriteString(request(args...))
			}
		}
		r.exchange(c, input.String())
	}
}

// exchange sends commands and reads all replies.
func (r *rival) exchange(c net.Conn, input string) {
	const end = "the end of the replies"
	_, err := c.Write([]byte(input + request("ECHO", end)))
	require.NoError(r.b, err)
	buf, kept := make([]byte, 256<<10), 0
	for {
		n, err := c.Read(buf[kept:])
		require.NoError(r.b, err)
		if n += kept; bytes.HasSuffix(buf[:n], []byte(end+"\r\n")) {
			return
		}
		kept = copy(buf, buf[max(0, n-len(end)-2):n])
	}
}

// waits are times of a command, in milliseconds.
type waits struct{ p99, longest float64 }

// waits returns the times that another command takes while a client runs the commands n times, and those in an equal time afterwards.
func (r *rival) waits(n int, commands [][]string, command func(i int) string) (idle, busy waits) {
	client, err := net.Dial("tcp", r.address)
	require.NoError(r.b, err)
	defer client.Close()
	other, err := net.Dial("tcp", r.address)
	require.NoError(r.b, err)
	defer other.Close()
	input := ""
	for _, args := range commands {
		input += request(args...)
	}
	ended := make(chan bool)
	gets := func(done func() bool) waits {
		var times []time.Duration
		buf := make([]byte, 64)
		for i := 0; !done(); i++ {
			began := time.Now()
			_, err := fmt.Fprint(other, command(i))
			require.NoError(r.b, err)
			_, err = other.Read(buf)
			require.NoError(r.b, err)
			times = append(times, time.Since(began))
			<-time.After(200 * time.Microsecond)
		}
		slices.Sort(times)
		return waits{times[len(times)*99/100].Seconds() * 1e3, times[len(times)-1].Seconds() * 1e3}
	}
	began := time.Now()
	go func() {
		for range n {
			r.exchange(client, input)
		}
		<-time.After(100 * time.Millisecond) // the server may free memory afterwards
		close(ended)
	}()
	busy = gets(func() bool {
		select {
		case <-ended:
			return true
		default:
			return false
		}
	})
	end := time.Now()
	idle = gets(func() bool { return time.Since(end) > end.Sub(began) })
	return idle, busy
}
