//go:build interop

package interop

import (
	"math/rand/v2"
	"regexp"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/cluster/origin/postgres/pgtest"
	"duva/config"
)

// BenchmarkPostgresMisses loads random rows with 8 connections, while a number of clients wait for a key each. The metric
// x/pgbench compares the loads per second with the transactions of pgbench -S -M prepared -c 8 on the same server.
func BenchmarkPostgresMisses(b *testing.B) {
	s := pgtest.Start(b)
	s.Bench("-i", "-q", "-s", "1")
	found := regexp.MustCompile(`tps = (\S+)`).FindStringSubmatch(s.Bench("-S", "-M", "prepared", "-c", "8", "-j", "2", "-T", "3"))
	require.NotNil(b, found)
	reference, err := strconv.ParseFloat(found[1], 64)
	require.NoError(b, err)
	for name, line := range map[string]config.Origin{
		"column": {Get: "SELECT abalance FROM pgbench_accounts WHERE aid = $1"},
		"table":  {Table: "pgbench_accounts"},
	} {
		line.URL = s.URL("")
		o := openOrigin(b, line)
		for _, clients := range []int{1, 8, 100, 1000} {
			b.Run(name+"/clients="+strconv.Itoa(clients), func(b *testing.B) {
				done := make(chan error, clients)
				load := func() {
					o.Load(keyOf(strconv.Itoa(1+rand.IntN(100_000))), func(f origin.Found, err error) {
						if !f.Exists {
							b.Error("no row", err)
						}
						done <- err
					})
				}
				for i := range b.N {
					if i >= clients {
						<-done
					}
					load()
				}
				for range min(b.N, clients) {
					<-done
				}
				rate := float64(b.N) / b.Elapsed().Seconds()
				b.ReportMetric(rate, "keys/s")
				b.ReportMetric(rate/reference, "x/pgbench")
			})
		}
	}
	b.Logf("pgbench: %.0f/s", reference)
}
