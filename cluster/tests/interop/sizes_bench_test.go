//go:build interop

package interop

import (
	"fmt"
	"strings"
	"testing"

	"duva/cluster/tests/porttest"
	"duva/resp/redistest"
)

// BenchmarkValueSizes reports the growth of the resident memory for each key of 40 bytes, after MEMORY PURGE. Each
// server gets 300 MB of values, or a million keys if that is less.
func BenchmarkValueSizes(b *testing.B) {
	programs := map[string]string{"duva": porttest.Program(b), "redis": redistest.Redis(b), "valkey": redistest.Valkey(b)}
	for _, size := range []int{200, 500, 1500, 5000, 20_000, 40_000} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			keys, value := min(1_000_000, 300_000_000/size), strings.Repeat("v", size)
			for name, program := range programs {
				c := &contender{name: name, program: program, dir: b.TempDir()}
				c.rival = c.launch(b)
				before := c.purgedBytes()
				c.dial().pipeline(keys, func(i int) string { return request("SET", fmt.Sprintf("key:%036d", i), value) })
				b.ReportMetric((c.purgedBytes()-before)/float64(keys), name+"-B")
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}
