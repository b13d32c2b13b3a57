//go:build interop

package interop

import (
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
	"duva/resp/redistest"
)

// contender is one of the servers that BenchmarkOneServer compares.
type contender struct {
	*rival
	name, program, dir string
}

// BenchmarkOneServer measures this program, Redis 8.8 and Valkey 9.1 in turn, without persistence and with a million keys of 16 bytes
// and values of 64 bytes.
//
//	go test -tags interop ./cluster/tests/interop -run - -bench OneServer -benchtime 1x
func BenchmarkOneServer(b *testing.B) {
	const keys = 1_000_000
	value := strings.Repeat("v", 64)
	all := []*contender{{name: "duva", program: porttest.Program(b)}, {name: "redis", program: redistest.Redis(b)}, {name: "valkey", program: redistest.Valkey(b)}}
	grown := map[*contender]float64{}
	for _, c := range all {
		c.dir = b.TempDir()
		c.rival = c.launch(b)
		before := c.purgedBytes()
		c.dial().pipeline(keys, func(i int) string { return request("SET", fmt.Sprintf("key:%012d", i), value) })
		grown[c] = c.purgedBytes() - before
	}

	each := func(name, unit string, measure func(b *testing.B, c *contender) float64) {
		b.Run(name, func(b *testing.B) {
			for _, c := range all {
				b.ReportMetric(measure(b, c), c.name+"-"+unit)
			}
			b.ReportMetric(0, "ns/op")
		})
	}
	each("memory for a key", "B", func(_ *testing.B, c *contender) float64 { return grown[c] / keys })
	each("longest wait during KEYS", "ms", func(_ *testing.B, c *contender) float64 {
		_, busy := c.waits(1, [][]string{{"KEYS", "*abc*"}}, anyGet)
		return busy.longest
	})
	each("SAVE", "ms", func(b *testing.B, c *contender) float64 {
		began := time.Now()
		require.Equal(b, "+OK\r\n", c.dial().do("SAVE"))
		return time.Since(began).Seconds() * 1e3
	})
	each("restart", "ms", func(b *testing.B, c *contender) float64 {
		began := time.Now()
		require.Equal(b, fmt.Sprintf(":%d\r\n", keys), c.launch(b).dial().do("DBSIZE"), "the benchmark SAVE must run first")
		return time.Since(began).Seconds() * 1e3
	})

	get, set := " -r 1000000 GET key:__rand_int__", " -r 1000000 SET key:__rand_int__ "+value
	for _, work := range []struct {
		name     string
		requests int // in each round
		args     string
	}{
		{"GET", 80_000, get},
		{"SET", 80_000, set},
		{"GET in pipelines of 16", 500_000, "-P 16" + get},
		{"SET in pipelines of 16", 500_000, "-P 16" + set},
		{"GET in pipelines of 100", 1_000_000, "-P 100" + get},
		{"GET with one connection", 25_000, "-c 1" + get},
		{"GET with 1000 connections", 80_000, "-c 1000" + get},
		{"SET of 16 KB", 30_000, "-r 1000 SET large:__rand_int__ " + strings.Repeat("v", 16<<10)},
		{"SADD in pipelines of 16", 500_000, "-P 16 -r 1000000 SADD set __rand_int__"},
	} {
		b.Run(work.name, func(b *testing.B) { reportProcessorTimes(b, all, work.requests, strings.Fields(work.args)) })
	}
}

// reportProcessorTimes runs three rounds of redis-benchmark against each server in turn. It reports the median of the processor time for a
// request, and its ratio to that of Redis.
func reportProcessorTimes(b *testing.B, all []*contender, requests int, args []string) {
	micros := map[string][]float64{}
	for range 3 {
		for _, c := range all {
			host, port, _ := net.SplitHostPort(c.address)
			before := c.cpu()
			out, err := exec.Command("redis-benchmark", append([]string{"-q", "-h", host, "-p", port, "-n", strconv.Itoa(requests)}, args...)...).CombinedOutput()
			require.NoError(b, err, "%.500s", out)
			micros[c.name] = append(micros[c.name], (c.cpu()-before).Seconds()*1e6/float64(requests))
		}
	}
	median := func(name string) float64 { return slices.Sorted(slices.Values(micros[name]))[1] }
	for _, c := range all {
		b.ReportMetric(median(c.name), c.name+"-us")
		if c.name != "redis" {
			b.ReportMetric(median(c.name)/median("redis"), c.name+"/redis")
		}
	}
	b.ReportMetric(0, "ns/op")
}

// launch starts the program in its directory, and returns when it has loaded its dump.
func (c *contender) launch(b *testing.B) *rival {
	port := porttest.Free(b, 1)[0]
	cmd := exec.Command(c.program, "--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--save", "", "--dir", c.dir)
	proctest.StartServer(b, cmd)
	return &rival{b: b, pid: cmd.Process.Pid, address: porttest.Address(port)}
}

// purgedBytes returns the resident memory after the server has returned its free memory to the system.
func (c *contender) purgedBytes() float64 {
	c.dial().do("MEMORY", "PURGE")
	return c.memory("VmRSS") * 1024
}
