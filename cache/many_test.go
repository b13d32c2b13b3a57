package cache

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"strconv"
	"testing"
	"time"
)

// BenchmarkManyElements runs commands for many elements of a container with a million, and for many keys. cpu-ms is the processor time
// of the command alone. longest-ms is the time of its longest slice, in the run where that was shortest: so long do other clients wait.
func BenchmarkManyElements(b *testing.B) {
	const size, many = 1_000_000, 100_000
	tc := newTestClient(b)
	for _, kind := range []string{"HSET", "SADD", "ZADD"} {
		for i := 0; i < size; i += 10_000 {
			args := []string{kind, kind}
			for j := i; j < i+10_000; j++ {
				if kind == "ZADD" {
					args = append(args, strconv.Itoa(j*7919%1000003))
				}
				args = append(args, "member:"+strconv.Itoa(j))
				if kind == "HSET" {
					args = append(args, "value")
				}
			}
			tc.do(args...)
		}
	}
	some := rand.New(rand.NewPCG(1, 2)).Perm(size)[:many]
	elements := func(prefix, before, after string) (args []string) {
		for _, i := range some {
			if before != "" {
				args = append(args, before)
			}
			args = append(args, prefix+"member:"+strconv.Itoa(i))
			if after != "" {
				args = append(args, after)
			}
		}
		return args
	}
	for _, command := range [][]string{
		append([]string{"SREM", "SADD"}, elements("", "", "")...), append([]string{"HDEL", "HSET"}, elements("", "", "")...),
		append([]string{"ZREM", "ZADD"}, elements("", "", "")...), append([]string{"SADD", "SADD"}, elements("x", "", "")...),
		append([]string{"HSET", "HSET"}, elements("x", "", "v")...), append([]string{"HMGET", "HSET"}, elements("", "", "")...),
		append([]string{"ZADD", "ZADD"}, elements("", "5", "")...), append([]string{"ZADD", "ZADD"}, elements("x", "5", "")...),
		append([]string{"MSET", ""}, elements("", "", "value")...), append([]string{"MGET", ""}, elements("", "", "")...),
		append([]string{"EXISTS", ""}, elements("", "", "")...), append([]string{"DEL", ""}, elements("", "", "")...),
		append([]string{"BF.MADD", "", "filter"}, elements("", "", "")...), append([]string{"BF.MEXISTS", "", "filter"}, elements("x", "", "")...),
		{"COPY", "", "SADD", "to", "REPLACE"}, {"SUNIONSTORE", "", "to", "SADD", "copy"}, {"ZUNIONSTORE", "", "to", "2", "ZADD", "SADD"},
		{"SPOP", "SADD", "500000"}, {"SPOP", "SADD", "100000"}, {"SPOP", "SADD", "10000"}, {"SRANDMEMBER", "SADD", "500000"},
		{"ZREMRANGEBYRANK", "ZADD", "0", "499999"}, {"ZREMRANGEBYRANK", "ZADD", "1000", "31000"}, {"ZREMRANGEBYRANK", "ZADD", "1000", "20000"}, {"ZREMRANGEBYRANK", "ZADD", "1000", "2000"},
	} {
		b.Run(fmt.Sprintf("%s/%.6s/%d", command[0], command[len(command)-1], len(command)), func(b *testing.B) {
			spent, longest := time.Duration(0), time.Hour
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			for range b.N {
				b.StopTimer()
				if command[1] != "" {
					tc.do("COPY", command[1], "copy", "REPLACE")
				}
				for tc.all.Free() {
				}
				args := append([]string{command[0], "copy"}, command[2:]...)
				if command[1] == "" {
					args = append(command[:1:1], command[2:]...)
				}
				batch := tc.batch(args...)
				b.StartTimer()
				before, most := threadTime(), time.Duration(0)
				for batch.First != nil {
					began := time.Now()
					tc.all.Run(batch)
					most = max(most, time.Since(began))
				}
				spent += threadTime() - before
				longest = min(longest, most)
			}
			b.ReportMetric(float64(longest.Microseconds())/1000, "longest-ms")
			b.ReportMetric(float64(spent.Microseconds())/float64(b.N)/1000, "cpu-ms/op")
		})
	}
}
