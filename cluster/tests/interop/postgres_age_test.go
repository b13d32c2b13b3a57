//go:build interop

package interop

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/origin/postgres/pgtest"
	"duva/config"
)

// BenchmarkUnsentAge writes 10,000 rows a second with `write behind`. Each of b.N times, it reads the age of the oldest write that
// PostgreSQL does not have yet. Meanwhile another client stores a single row each time: the metrics with commit are its waits for
// PostgreSQL. writes/s is less than 10,000 if the machine is too slow.
//
//	go test -tags interop ./cluster/tests/interop -run - -bench UnsentAge -benchtime 1000x
func BenchmarkUnsentAge(b *testing.B) {
	const clients, pipeline, rate = 10, 10, 10_000
	s := pgtest.Start(b, "fsync = on")
	s.SQL("CREATE TABLE kv (id int PRIMARY KEY, v text); CREATE TABLE beside (id int PRIMARY KEY, v text)")
	beside := openWriter(b, config.Origin{URL: s.URL(""), Table: "beside", Connections: 1})
	p := startProcess(b, "--save", "", "--appendonly", "yes", "--origin", "kv:*", s.URL(""), "table", "kv", "write", "behind")
	writes, ended := make(chan int), make(chan struct{})
	began := time.Now()
	for range clients {
		c := p.dial()
		go func() {
			total := 0
			defer func() { writes <- total }()
			for tick := time.NewTicker(time.Second * clients * pipeline / rate); ; {
				select {
				case <-ended:
					return
				case <-tick.C: // it drops ticks if the client is late
				}
				var in strings.Builder
				for range pipeline {
					in.WriteString(request("SET", fmt.Sprint("kv:", rand.IntN(100_000)), `{"v":"a value of forty bytes, or some more"}`))
				}
				c.send(in.String())
				for range pipeline {
					if reply := c.read(); reply != "+OK\r\n" {
						b.Error(reply)
						return
					}
				}
				total += pipeline
			}
		}()
	}
	age, ages, commits := regexp.MustCompile(`unsent_msec=(\d+)`), []int{}, []int{}
	samples := time.NewTicker(10 * time.Millisecond)
	for i := range b.N {
		start := time.Now()
		_, err := store(beside, "beside", uint64(i), uint64(i+1), set(`{"v":"a value"}`, "1"))
		require.NoError(b, err)
		commits = append(commits, int(time.Since(start).Milliseconds()))
		<-samples.C
		found := age.FindStringSubmatch(p.ask("INFO", "origin"))
		require.NotNil(b, found)
		n, _ := strconv.Atoi(found[1])
		ages = append(ages, n)
	}
	close(ended)
	total := 0
	for range clients {
		total += <-writes
	}
	b.ReportMetric(float64(total)/time.Since(began).Seconds(), "writes/s")
	b.ReportMetric(0, "ns/op")
	slices.Sort(ages)
	slices.Sort(commits)
	for _, percent := range []int{50, 99, 100} {
		b.ReportMetric(float64(ages[(len(ages)-1)*percent/100]), fmt.Sprintf("ms-p%d", percent))
		b.ReportMetric(float64(commits[(len(commits)-1)*percent/100]), fmt.Sprintf("ms-commit-p%d", percent))
	}
}
