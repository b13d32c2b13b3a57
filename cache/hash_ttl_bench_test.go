package cache

import (
	"fmt"
	"strings"
	"testing"
)

// BenchmarkFields runs commands for random fields of a hash in which all have deadlines. A millisecond passes for each 16 commands.
func BenchmarkFields(b *testing.B) {
	for _, fields := range []int{10, 50_000} {
		tc := newTestClient(b)
		for i := range fields {
			tc.line(fmt.Sprintf("HSETEX h PX %d FIELDS 1 %010d %020d", 9_000_000+i, i, i))
		}
		for _, line := range []string{"HGET h #", "HTTL h FIELDS 1 #", "HEXPIRE h 9000 FIELDS 1 #", "HSETEX h EX 9000 FIELDS 1 # 01234567890123456789"} {
			b.Run(fmt.Sprint(strings.Fields(line)[0], "/", fields), func(b *testing.B) {
				calls := make([]*Call, 1024)
				for i := range calls {
					calls[i] = tc.prepared(strings.ReplaceAll(line, "#", fmt.Sprintf("%010d", i*7919%fields)))
				}
				for i := 0; b.Loop(); i++ {
					c := calls[i%len(calls)]
					c.Now = tc.now + Millis(i/16%1_000_000)
					c.Reply.Reset()
					tc.all.Do(c)
				}
			})
		}
	}
}
