//go:build processes

package processes

import (
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
	"duva/resp/proctest"
)

// BenchmarkCompression compares the CPU time of a standalone server with compression and of one without. Each holds the
// values of -misses.values, and 50 clients read or replace random ones. A SET stores the value that its key had. The
// servers take turns, and a figure is the median of the rounds.
func BenchmarkCompression(b *testing.B) {
	prefixes, values := realValues(b)
	var gets, sets [][]byte
	for i, value := range values {
		key := prefixes[i] + strconv.Itoa(i)
		gets = append(gets, resp.AppendCommandString(nil, "GET", key))
		sets = append(sets, resp.AppendCommandString(nil, "SET", key, value))
	}
	deploy := func(compression string) *deployment {
		d := deployDuva(b, "alone", []string{"--compression", compression})
		c := proctest.Connect(b, "tcp", d.entry)
		for _, set := range sets {
			require.NoError(b, stencil{wire: set, commands: 1}.exchange(c, 0))
		}
		return d
	}
	compressed, raw := deploy("yes"), deploy("no")
	compressed.await(func() bool {
		return int(field(textOf(compressed.entry, "INFO", "duva"), "compressed_values")) > len(values)*9/10
	}, "the values are not compressed")
	for _, row := range []struct {
		name     string
		commands [][]byte
		pipeline int
	}{{"get", gets, 1}, {"get-pipelined", gets, 16}, {"set", sets, 1}, {"set-pipelined", sets, 16}} {
		b.Run(row.name, func(b *testing.B) {
			var micros, ratios []float64
			for range *costRounds {
				with := microsForACommand(b, compressed, row.commands, row.pipeline)
				without := microsForACommand(b, raw, row.commands, row.pipeline)
				micros, ratios = append(micros, with), append(ratios, with/without)
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(median(micros), "cpu-us")
			b.ReportMetric(median(ratios), "cpu/raw")
		})
	}
}

// microsForACommand returns the CPU time of the servers for one command, while 50 clients send random ones of the
// encoded commands in pipelines of a given length.
func microsForACommand(b *testing.B, d *deployment, commands [][]byte, length int) float64 {
	var clients sync.WaitGroup
	var served atomic.Int64
	before, _ := d.used()
	end := time.Now().Add(*costTime)
	for range 50 {
		c, err := d.dial()
		require.NoError(b, err)
		clients.Go(func() {
			defer c.Close()
			pipeline := stencil{commands: length}
			for time.Now().Before(end) {
				pipeline.wire = pipeline.wire[:0]
				for range length {
					pipeline.wire = append(pipeline.wire, commands[rand.N(len(commands))]...)
				}
				if !assert.NoError(b, pipeline.exchange(c, 0)) {
					return
				}
				served.Add(int64(length))
			}
		})
	}
	clients.Wait()
	after, _ := d.used()
	return float64((after - before).Microseconds()) / float64(served.Load())
}
