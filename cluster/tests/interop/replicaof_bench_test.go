//go:build interop

package interop

import (
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"duva/resp/redistest"
)

// BenchmarkSetWithAReplica compares the processor time of two servers, one of which a Redis follows. They take turns,
// so other load on the machine affects both alike.
func BenchmarkSetWithAReplica(b *testing.B) {
	for _, pipeline := range []int{1, 16} {
		b.Run(fmt.Sprint("pipeline=", pipeline), func(b *testing.B) {
			plain, followed := startProcess(b, "--save", ""), startProcess(b, "--save", "")
			r, sets := startReplica(b, redistest.Redis(b)), 20_000*min(pipeline, 8)
			r.replicaOf(followed.testNode)
			r.catchUp()
			run := func(p *process, sets, pipeline int) (nanos float64) {
				before := p.processorSeconds()
				p.run(redistest.Tool(b, "redis-benchmark"), "-t", "set", "-d", "64", "-r", "100000", "-q",
					"-n", strconv.Itoa(sets), "-P", strconv.Itoa(pipeline))
				r.catchUp()
				return (p.processorSeconds() - before) * 1e9 / float64(sets)
			}
			run(plain, 700_000, 100)
			run(followed, 700_000, 100) // fills the backlog
			var without, with float64
			for b.Loop() {
				without += run(plain, sets, pipeline)
				with += run(followed, sets, pipeline)
			}
			b.ReportMetric(without/float64(b.N), "ns/plain-SET")
			b.ReportMetric(with/float64(b.N), "ns/followed-SET")
			b.ReportMetric(100*(with/without-1), "%more")
		})
	}
}

func (p *process) processorSeconds() (sum float64) {
	for _, field := range []string{"used_cpu_user", "used_cpu_sys"} {
		sum += must(strconv.ParseFloat(p.infoField("cpu", field), 64))
	}
	return sum
}

// BenchmarkReplicaLag measures the time from sending a write until Redis shows it.
func BenchmarkReplicaLag(b *testing.B) {
	p, r := startProcess(b), startReplica(b, redistest.Redis(b))
	r.replicaOf(p.testNode)
	r.catchUp()
	var lags []time.Duration
	for b.Loop() {
		began, value := time.Now(), strconv.Itoa(len(lags))
		p.ask("SET", "k", value)
		r.until("the write", func() bool { return r.ask("GET", "k") == bulk(value) })
		lags = append(lags, time.Since(began))
	}
	slices.Sort(lags)
	b.ReportMetric(lags[len(lags)/2].Seconds()*1e3, "p50-ms")
	b.ReportMetric(lags[len(lags)*99/100].Seconds()*1e3, "p99-ms")
}
