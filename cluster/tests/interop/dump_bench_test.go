//go:build interop

package interop

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// BenchmarkDumps saves and loads a set of 100,000 members and 10,000 hashes with 5 fields, beside redis-server. With -benchtime 100x
// there are 100 times as many. The times and those of the processor are ratios to redis-server. The peaks are the most memory that
// this program takes while it saves and loads, relative to its memory before the dump.
//
//	go test -tags interop ./cluster/tests/interop -run - -bench Dumps -benchtime 100x -timeout 1h
func BenchmarkDumps(b *testing.B) { // types:T24
	var save, load, saveCPU, loadCPU [2]time.Duration
	var peaks [2]float64
	for i := range 2 {
		dir := b.TempDir()
		run := func() *rival {
			if i == 1 {
				return besideRedis(b, "--dir", dir)
			}
			p := startProcess(b, "--save", "", "--dir", dir)
			return &rival{b: b, pid: p.Pid(), address: p.addr.String()}
		}
		r := run()
		r.fillForDump(b.N)
		c, before := r.dial(), r.memory("VmRSS")
		r.forgetPeak()
		const times = 3
		for range times {
			began, spent := time.Now(), r.cpu()
			require.Equal(b, "+OK\r\n", c.do("SAVE"))
			save[i], saveCPU[i] = save[i]+time.Since(began), saveCPU[i]+r.cpu()-spent
		}
		if i == 0 {
			peaks[0] = r.memory("VmHWM") / before
		}
		c.do("FLUSHALL", "ASYNC") // the other processes need the memory
		for range times {
			began := time.Now()
			loaded := run()
			load[i], loadCPU[i] = load[i]+time.Since(began), loadCPU[i]+loaded.cpu()
			if i == 0 {
				peaks[1] = max(peaks[1], loaded.memory("VmHWM")/before)
			}
			loaded.dial().do("FLUSHALL", "ASYNC")
		}
	}
	ratio := func(name string, of [2]time.Duration) { b.ReportMetric(float64(of[0])/float64(of[1]), name) }
	ratio("save", save)
	ratio("save-cpu", saveCPU)
	ratio("load", load)
	ratio("load-cpu", loadCPU)
	b.ReportMetric(peaks[0], "save-peak")
	b.ReportMetric(peaks[1], "load-peak")
	b.ReportMetric(load[0].Seconds()/3, "s-load")
	b.ReportMetric(0, "ns/op")
}

// fillForDump creates the keys of BenchmarkDumps.
func (r *rival) fillForDump(n int) {
	c := r.dial()
	const members, hashes = 100, 10 // in each write
	for i := range n * 1000 {
		args := []string{"SADD", "set"}
		for j := range members {
			args = append(args, fmt.Sprint("member:", i*members+j))
		}
		in := request(args...)
		for j := range hashes {
			in += request("HSET", fmt.Sprint("user:", i*hashes+j), "name", fmt.Sprint("name of ", i), "age", "42", "city", "Hamburg", "seen", "1700000000", "visits", "7")
		}
		c.send(in)
		for range 1 + hashes {
			c.read()
		}
	}
}

// memory returns a field of /proc/pid/status.
func (r *rival) memory(field string) (kilobytes float64) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", r.pid))
	require.NoError(r.b, err)
	_, rest, _ := strings.Cut(string(text), field+":")
	_, err = fmt.Sscan(rest, &kilobytes)
	require.NoError(r.b, err)
	return kilobytes
}

// forgetPeak makes VmHWM the present memory.
func (r *rival) forgetPeak() {
	require.NoError(r.b, os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", r.pid), []byte("5"), 0))
}
