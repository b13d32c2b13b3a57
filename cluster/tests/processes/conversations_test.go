//go:build processes

package processes

import (
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/resp"
	"duva/resp/proctest"
)

// BenchmarkConversations measures transactions and pushes to waiting clients in a cluster of three servers, beside SET. Each
// of them should take one commit. The kinds take turns, so that other programs on the machine disturb all alike. The metrics are
// medians as multiples of that of SET.
//
//	go test -tags processes ./cluster/tests/processes -run - -bench Conversations -benchtime 300x
func BenchmarkConversations(b *testing.B) {
	s := startServers(b, 3)
	c := newClient(s, 0)
	defer c.close()
	s.await(func() bool {
		_, out := c.do(0, "SET", key(0, "k"), "v")
		return out == done
	}, "no leader accepts writes")
	dial := func() net.Conn {
		conn, err := net.Dial("tcp", c.where[0])
		require.NoError(b, err)
		b.Cleanup(func() { _ = conn.Close() })
		_ = conn.SetDeadline(time.Now().Add(*proctest.Patience))
		return conn
	}
	send := func(conn net.Conn, commands ...string) {
		var input []byte
		for _, command := range commands {
			input = resp.AppendCommandString(input, strings.Fields(command)...)
		}
		_, err := conn.Write(input)
		require.NoError(b, err)
	}
	read := func(conn net.Conn, replies int) (last string) {
		var input []byte
		for buf := make([]byte, 4096); replies > 0; {
			n, err := conn.Read(buf)
			require.NoError(b, err)
			for input = append(input, buf[:n]...); replies > 0; replies-- {
				v, length, err := resp.Decode(input)
				if err != nil {
					break
				}
				last, input = v.String(), input[length:]
			}
		}
		return last
	}
	one, other := dial(), dial()
	set, push, pop, watch := "SET "+key(0, "k")+" v", "RPUSH "+key(0, "q")+" x", "BLPOP "+key(0, "q")+" 0", "WATCH "+key(0, "k")
	kinds := []struct {
		name string
		run  func() (began time.Time)
	}{
		{"SET", func() time.Time {
			began := time.Now()
			send(one, set)
			require.Equal(b, "+OK", read(one, 1))
			return began
		}},
		{"EXEC", func() time.Time {
			began := time.Now()
			send(one, "MULTI", set, "EXEC")
			require.Equal(b, "[+OK]", read(one, 3))
			return began
		}},
		{"WATCH+EXEC", func() time.Time {
			send(one, watch)
			require.Equal(b, "+OK", read(one, 1))
			began := time.Now()
			send(one, "MULTI", set, "EXEC")
			require.Equal(b, "[+OK]", read(one, 3))
			return began
		}},
		{"push-to-waiting", func() time.Time {
			send(other, pop)
			send(one, set) // the other client waits now
			read(one, 1)
			began := time.Now()
			send(one, push)
			require.Equal(b, `["`+key(0, "q")+`" "x"]`, read(other, 1))
			t := time.Now()
			read(one, 1)
			return began.Add(time.Since(t)) // without the reply to RPUSH
		}},
	}
	times := make([][]time.Duration, len(kinds))
	for b.Loop() {
		for i, k := range kinds {
			times[i] = append(times[i], time.Since(k.run()))
		}
	}
	median := func(i int) time.Duration {
		slices.Sort(times[i])
		return times[i][len(times[i])/2]
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(median(0).Microseconds()), "us-SET")
	for i, k := range kinds[1:] {
		b.ReportMetric(float64(median(1+i))/float64(median(0)), k.name)
	}
}
