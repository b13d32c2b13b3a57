package cache

import (
	"bytes"
	"strconv"
	"testing"
)

// BenchmarkStreams runs the commands of a queue in batches of 16. Each iteration is one entry.
func BenchmarkStreams(b *testing.B) {
	for _, bm := range []struct {
		name  string
		lines []string // each command has its own id in the place of 0000000000-1
	}{
		{"XADD", []string{"XADD k 0000000000-1 field 0123456789"}},
		{"XADDMAXLEN", []string{"XADD k MAXLEN ~ 1000 0000000000-1 field 0123456789"}},
		{"queue", []string{"XADD k 0000000000-1 field 0123456789", "XREADGROUP GROUP g c COUNT 1 STREAMS k >", "XACK k g 0000000000-1"}},
		{"XADDDELREF", []string{"XADD k DELREF MAXLEN 1000 0000000000-1 field 0123456789"}},
		{"XADDIDMP", []string{"XADD k MAXLEN ~ 1000 IDMP producer 0000000000-1 * field 0123456789"}},
		{"XDELEX", []string{"XADD k 0000000000-1 field 0123456789", "XDELEX k DELREF IDS 1 0000000000-1"}},
		{"XREADGROUP", []string{"XREADGROUP GROUP g c COUNT 1 STREAMS full >"}},
	} {
		b.Run(bm.name, func(b *testing.B) {
			tc := newTestClient(b)
			if bm.name == "XREADGROUP" {
				for i := range b.N {
					tc.do("XADD", "full", strconv.Itoa(i+1)+"-1", "field", "0123456789")
				}
				tc.do("XGROUP", "CREATE", "full", "g", "0")
			}
			tc.do("XGROUP", "CREATE", "k", "g", "0", "MKSTREAM")
			var calls [][]*Call
			for _, line := range bm.lines {
				var same []*Call
				for range 16 {
					same = append(same, tc.prepared(line))
				}
				calls = append(calls, same)
			}
			var batch Batch
			defer cpuTime(b)(b.N)
			b.ReportAllocs()
			for i := 0; i < b.N; i += 16 {
				for _, same := range calls {
					batch.Reset()
					for j, c := range same {
						for a, arg := range c.Args {
							if bytes.HasSuffix(arg, []byte("-1")) {
								c.Args[a] = append(strconv.AppendInt(arg[:0], int64(i+j+1), 10), "-1"...)
							}
						}
						c.Reply = nil
						batch.Add(c)
					}
					tc.all.Run(&batch)
				}
			}
		})
	}
}
