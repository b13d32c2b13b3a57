//go:build interop

package sqldrivers

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

func benchmarkEach(b *testing.B, benchmark func(*testing.B, *database)) {
	for _, product := range products {
		b.Run(product, func(b *testing.B) { benchmark(b, startServer(b, product)(b)) })
	}
}

// BenchmarkMissCost measures Duva's CPU time for loading a row over TLS, with 50 clients.
func BenchmarkMissCost(b *testing.B) {
	benchmarkEach(b, func(b *testing.B, db *database) {
		const rows = 10_000
		db.createCounters(rows)
		db.sql(`ALTER TABLE counters
			ADD email varchar(40) DEFAULT 'ada@example.org', ADD born date DEFAULT '1815-12-10'`)
		d := start(b, db.line("n:*", "table counters"))
		clients := make([]*proctest.Client, 50)
		for i := range clients {
			clients[i] = d.connect().client
		}
		cpu := func() float64 { return d.info("used_cpu_user:") + d.info("used_cpu_sys:") }
		before := cpu()
		for b.Loop() {
			for first := 1; first <= rows; first += len(clients) {
				for i, c := range clients {
					require.NoError(b, c.Send([]string{"GET", "n:" + strconv.Itoa(first+i)}))
				}
				for _, c := range clients {
					require.Contains(b, text(c.Receive()), "ada@example.org")
				}
			}
			d.expect("FLUSHALL", "OK")
		}
		b.ReportMetric(1e6*(cpu()-before)/float64(b.N*rows), "cpu-µs/miss")
	})
}

// BenchmarkLag measures from sending an UPDATE until GET has the new row. So it includes the commit and the load.
func BenchmarkLag(b *testing.B) {
	benchmarkEach(b, func(b *testing.B, db *database) {
		db.createCounters(1)
		d, writer := follow(db, "table counters columns n"), db.session()
		var lags []time.Duration
		for b.Loop() {
			n, sent := strconv.Itoa(len(lags)+1), time.Now()
			writer("UPDATE counters SET n = " + n)
			for d.do("GET", "n:1") != n {
				require.Less(b, time.Since(sent), *proctest.Patience, "the change is missed")
				<-time.After(100 * time.Microsecond) // this paces the load
			}
			lags = append(lags, time.Since(sent))
		}
		slices.Sort(lags)
		b.ReportMetric(1000*lags[len(lags)/2].Seconds(), "p50-ms")
		b.ReportMetric(1000*lags[len(lags)*99/100].Seconds(), "p99-ms")
	})
}
