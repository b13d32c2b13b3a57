//go:build interop

package interop

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
	"duva/resp/redistest"
)

// rival is a server in a process of its own: this program or redis-server.
type rival struct {
	b       *testing.B
	pid     int
	address string
	spent   time.Duration   // processor time of the server
	took    time.Duration   // by all runs
	times   []time.Duration // that single operations took
}

// BenchmarkConversations compares this program with redis-server. They run in turn in short slices, so that other programs on the
// machine disturb both alike. The metrics are ratios: below 1, this program needs less.
//
//	go test -tags interop ./cluster/tests/interop -run - -bench Conversations -benchtime 1x
func BenchmarkConversations(b *testing.B) {
	for _, bb := range []struct {
		name  string
		slice int // operations
		begin func(r *rival) (run func(n int))
	}{
		{"push to a waiting client, 10 idle", 300, func(r *rival) func(int) { return r.handOver(10) }},
		{"push to a waiting client, alone", 300, func(r *rival) func(int) { return r.handOver(0) }},
		{"MULTI, 10 SET and EXEC, 50 clients", 5000, func(r *rival) func(int) {
			return r.flood(50, 1, request("MULTI")+strings.Repeat(request("SET", "key:1", strings.Repeat("v", 64)), 10)+request("EXEC"), 12)
		}},
		{"PUBLISH to nobody in pipelines of 16, 50 clients", 100_000, func(r *rival) func(int) { return r.flood(50, 16, request("PUBLISH", "nobody", "message"), 1) }},
		{"PUBLISH of 100 bytes to 1000", 5, func(r *rival) func(int) { return r.publish(1000) }},
		{"SET while 9900 clients wait", 2000, func(r *rival) func(int) { return r.waitBeside(9_900) }},
		{"SET while nobody waits", 2000, func(r *rival) func(int) { return r.waitBeside(0) }},
	} {
		b.Run(bb.name, func(b *testing.B) { compare(b, bb.slice, bb.begin) })
	}
}

// compare runs the same work in this program and in redis-server. begin prepares a server, and returns the function that does so many
// operations.
func compare(b *testing.B, slice int, begin func(r *rival) (run func(n int))) {
	p := startProcess(b, "--save", "")
	mine := &rival{b: b, pid: p.Pid(), address: p.addr.String()}
	both := []*rival{mine, besideRedis(b)}
	var runs []func(int)
	for _, r := range both {
		run := begin(r)
		run(slice)
		r.times = nil
		runs = append(runs, run)
	}
	for range 12 * b.N {
		for i, r := range both {
			cpu, began := r.cpu(), time.Now()
			runs[i](slice)
			r.took += time.Since(began)
			r.spent += r.cpu() - cpu
		}
	}
	b.ReportMetric(0, "ns/op")
	ratio := func(name string, of func(*rival) time.Duration) {
		b.ReportMetric(float64(of(both[0]))/float64(of(both[1])), name)
	}
	ratio("cpu", func(r *rival) time.Duration { return r.spent })
	ratio("time", func(r *rival) time.Duration { return r.took })
	if len(mine.times) > 0 {
		ratio("p50", func(r *rival) time.Duration { return r.percentile(50) })
		ratio("p99", func(r *rival) time.Duration { return r.percentile(99) })
		b.ReportMetric(float64(mine.percentile(50))/1e3, "us-p50")
		b.ReportMetric(float64(mine.percentile(99))/1e3, "us-p99")
	}
}

// besideRedis starts redis-server on a free port.
func besideRedis(b *testing.B, settings ...string) *rival {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(b, err)
	address := l.Addr().String()
	_ = l.Close()
	_, port, _ := net.SplitHostPort(address)
	cmd := exec.Command(redistest.Redis(b), append([]string{"--port", port, "--save", "", "--dir", b.TempDir()}, settings...)...)
	proctest.StartServer(b, cmd)
	return &rival{b: b, pid: cmd.Process.Pid, address: address}
}

// cpu returns the processor time that the server has used.
func (r *rival) cpu() (total time.Duration) {
	tasks, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", r.pid))
	require.NoError(r.b, err)
	for _, t := range tasks {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%s/schedstat", r.pid, t.Name()))
		first, _, _ := strings.Cut(string(text), " ")
		n, _ := strconv.ParseInt(first, 10, 64)
		total += time.Duration(n)
	}
	return total
}

func (r *rival) percentile(p int) time.Duration {
	slices.Sort(r.times)
	return r.times[len(r.times)*p/100]
}

func (r *rival) dial() *testClient { return dial(r.b, "tcp", r.address) }

// handOver measures the time from a push until a waiting client has the element.
func (r *rival) handOver(idle int) func(int) {
	waiter, pusher := r.dial(), r.dial()
	for range idle {
		r.dial().do("PING")
	}
	wait, push := request("BLPOP", "q", "0"), request("RPUSH", "q", "element")
	return func(n int) {
		for range n {
			waiter.send(wait)
			pusher.do("PING")
			pusher.do("PING") // the other client surely waits now
			began := time.Now()
			pusher.send(push)
			waiter.read()
			r.times = append(r.times, time.Since(began))
			pusher.read()
		}
	}
}

// flood lets clients send commands in pipelines. Each command has so many replies.
func (r *rival) flood(clients, pipeline int, command string, replies int) func(int) {
	all := make([]*testClient, clients)
	for i := range all {
		all[i] = r.dial()
	}
	input, length := strings.Repeat(command, pipeline), 0
	all[0].send(input)
	for range pipeline * replies {
		length += len(all[0].read())
	}
	return func(n int) {
		var wg sync.WaitGroup
		for _, c := range all {
			wg.Go(func() {
				for range n / clients / pipeline {
					c.send(input)
					_, _ = io.CopyN(io.Discard, c.In, int64(length))
				}
			})
		}
		wg.Wait()
	}
}

// publish measures the time from a PUBLISH until the last subscriber has the message.
func (r *rival) publish(subscribers int) func(int) {
	var received sync.WaitGroup
	publisher := r.dial()
	for range subscribers {
		s := r.dial()
		s.do("SUBSCRIBE", "news")
		go func(in *bufio.Reader) {
			for {
				if _, err := proctest.ReadReply(in); err != nil {
					return
				}
				received.Done()
			}
		}(s.In)
	}
	input := request("PUBLISH", "news", strings.Repeat("x", 100))
	return func(n int) {
		for range n {
			received.Add(subscribers)
			began := time.Now()
			publisher.send(input)
			received.Wait()
			r.times = append(r.times, time.Since(began))
			publisher.read()
		}
	}
}

// waitBeside measures SETs while clients wait for other keys.
func (r *rival) waitBeside(waiting int) func(int) {
	for i := range waiting {
		r.dial().send(request("BLPOP", "wait:"+strconv.Itoa(i), "0"))
	}
	c, input := r.dial(), request("SET", "key", "value")
	return func(n int) {
		for range n {
			began := time.Now()
			c.send(input)
			c.read()
			r.times = append(r.times, time.Since(began))
		}
	}
}
