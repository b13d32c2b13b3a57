//go:build interop

package interop

import (
	"strconv"
	"strings"
	"sync"
	"testing"
)

// BenchmarkTypes compares commands for streams, bitmaps, HyperLogLogs, conditions and deadlines of fields with redis-server, in pipelines of
// 16 from 50 clients. The metrics are ratios: below 1, this program needs less.
//
//	go test -tags interop ./cluster/tests/interop -run - -bench Types -benchtime 1x
func BenchmarkTypes(b *testing.B) {
	const clients, pipeline, slice = 50, 16, 20_000
	fill := func(r *rival, entries int) {
		p := r.dial()
		p.pipeline(entries, func(i int) string { return request("XADD", "backlog", "*", "field", "0123456789") })
		for _, line := range []string{"XGROUP CREATE backlog g 0 MKSTREAM", "XGROUP CREATE queue g 0 MKSTREAM", "SETRANGE large 1048575 x", "SETRANGE a 999 x", "SETRANGE b 999 y",
			"SETRANGE c 999 z", "SET lock holder", "ZADD few:z 1 a 2 b 3 c 4 d 5 e 6 f 7 g 8 h"} {
			p.do(strings.Fields(line)...)
		}
		for key, n := range map[string]int{"few": 10, "many": 50_000} {
			p.pipeline(n, func(i int) string {
				return request("HSETEX", key, "PX", strconv.Itoa(9e6+i), "FIELDS", "1", strconv.Itoa(i), "01234567890123456789")
			})
		}
		for key, n := range map[string]int{"sparse": 400, "dense": 20_000} {
			p.pipeline(n, func(i int) string { return request("PFADD", key, strconv.Itoa(i)) })
		}
	}
	for _, bb := range []struct {
		line    string // "#" is a number
		numbers int    // for it
		entries int    // of the stream "backlog"
	}{
		{"PING", 1, 0},
		{"XADD growing * field 0123456789", 1, 0},
		{"XADD short MAXLEN ~ 1000 * field 0123456789", 1, 0},
		{"XREADGROUP GROUP g c COUNT 1 STREAMS backlog >", 1, 13 * slice},
		{"XREADGROUP GROUP g c COUNT 10 STREAMS backlog >", 1, 13 * slice * 10},
		{"XADD queue MAXLEN ~ 1000 * field 0123456789; XREADGROUP GROUP g c COUNT 1 STREAMS queue >", 1, 0},
		{"XRANGE backlog - + COUNT 100", 1, 1000},
		{"SETBIT large # 1", 8 << 20, 0},
		{"GETBIT large #", 8 << 20, 0},
		{"BITCOUNT a", 1, 0},
		{"BITFIELD a INCRBY u16 99 1", 1, 0},
		{"BITOP AND to a b", 1, 0},
		{"BITOP DIFF to a b c", 1, 0},
		{"BITOP ONE to a b c", 1, 0},
		{"SET lock holder IFEQ holder EX 9000", 1, 0},
		{"SET lock holder IFDNE 0123456789abcdef", 1, 0},
		{"SET lock:# holder; DELEX lock:# IFEQ holder", 1000, 0},
		{"DIGEST lock", 1, 0},
		{"DIGEST a", 1, 0},
		{"MSETEX 3 x:# 1 y:# 2 z:# 3 EX 9000", 1000, 0},
		{"INCREX rate:# UBOUND 1000000000 EX 9000 ENX", 1000, 0},
		{"INCREX rate:# BYFLOAT 0.1", 1000, 0},
		{"ZRANK few:z e WITHSCORE", 1, 0},
		{"ZUNION 2 few:z few:z AGGREGATE COUNT WITHSCORES", 1, 0},
		{"PFADD sparse #", 400, 0},
		{"PFADD dense #", 20_000, 0},
		{"PFCOUNT sparse", 1, 0},
		{"HSETEX few EX 9000 FIELDS 1 # 01234567890123456789", 10, 0},
		{"HSETEX many EX 9000 FIELDS 1 # 01234567890123456789", 50_000, 0},
		{"HEXPIRE few 9000 FIELDS 1 #", 10, 0},
		{"HEXPIRE many 9000 FIELDS 1 #", 50_000, 0},
		{"HGETEX many EX 9000 FIELDS 1 #", 50_000, 0},
		{"HTTL many FIELDS 1 #", 50_000, 0},
		{"HGET many #", 50_000, 0},
		{"HSETEX many EX 9000 FIELDS 1 new# 1; HGETDEL many FIELDS 1 new#", 50_000, 0},
	} {
		b.Run(bb.line, func(b *testing.B) {
			input := ""
			lines := strings.Split(bb.line, "; ")
			for i := range pipeline {
				for _, line := range lines {
					input += request(strings.Fields(strings.ReplaceAll(line, "#", strconv.Itoa(i*7919%bb.numbers)))...)
				}
			}
			compare(b, slice, func(r *rival) func(int) {
				fill(r, bb.entries)
				all := make([]*testClient, clients)
				for i := range all {
					all[i] = r.dial()
				}
				return func(n int) {
					var wg sync.WaitGroup
					for _, c := range all {
						wg.Go(func() {
							for range n / clients / pipeline {
								c.send(input)
								for range pipeline * len(lines) {
									c.read()
								}
							}
						})
					}
					wg.Wait()
				}
			})
		})
	}
}
