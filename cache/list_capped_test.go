package cache

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCappedListKeepsItsNewestElements(t *testing.T) {
	for _, tt := range []struct {
		push, trim string
		left       bool
	}{
		{"LPUSH", "LTRIM recent 0 99", true},
		{"RPUSH", "LTRIM recent -100 -1", false},
	} {
		t.Run(tt.push, func(t *testing.T) {
			tc := newTestClient(t)
			var want []string
			for i := range 300 {
				e := strings.Repeat("e", i*37%200) + strconv.Itoa(i)
				tc.do(tt.push, "recent", e)
				removed := max(len(want)-99, 0)
				if tt.left {
					want = append([]string{e}, want[:len(want)-removed]...)
				} else {
					want = append(want[removed:], e)
				}

				before := tc.all.Changes()
				tc.all.Notify(EventList)
				require.Equal(t, "+OK\r\n", tc.line(tt.trim))
				tc.all.Notify(0)

				events := tc.all.TakeEvents(nil)
				require.Len(t, events, 1)
				require.Equal(t, "ltrim", events[0].Name)
				require.EqualValues(t, removed, tc.all.Changes()-before)
				require.Equal(t, want, tc.texts("LRANGE", "recent", "0", "-1"))
			}
		})
	}
}

// BenchmarkCappedList measures one LPUSH and one LTRIM, on 100 lists with 100 elements each.
func BenchmarkCappedList(b *testing.B) {
	const lists, length = 100, 100
	for _, size := range []int{20, 100} {
		b.Run(fmt.Sprintf("bytes=%d", size), func(b *testing.B) {
			tc := newTestClient(b)
			var calls [lists][2]*Call
			for i := range calls {
				push := fmt.Sprintf("LPUSH l:%d %s", i, strings.Repeat("v", size))
				for range length {
					tc.line(push)
				}
				calls[i] = [2]*Call{tc.prepared(push), tc.prepared(fmt.Sprintf("LTRIM l:%d 0 %d", i, length-1))}
			}
			defer cpuTime(b)(b.N)
			for i := range b.N {
				for _, c := range calls[i%lists] {
					c.Reply.Reset()
					tc.all.Do(c)
				}
			}
		})
	}
}
