package netio

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
	"duva/resp"
)

// TestLongRepliesArriveInParts reads a list that is deleted by the next command of the pipeline.
func TestLongRepliesArriveInParts(t *testing.T) { // types:T10
	simtest.Slow(t)
	const elements = 40_000
	onBothPaths(t, func(t *testing.T, network string) {
		push, want := []string{"RPUSH", "l"}, resp.AppendArray(nil, elements)
		for i := range elements {
			push = append(push, "element "+strconv.Itoa(i))
			want = resp.AppendBulkString(want, push[i+2])
		}
		p := startNode(t, network).dial()
		for _, script := range []struct{ commands, replies string }{
			{"GET a;LRANGE l 0 -1;GET a;DEL l;LLEN l;PING", "- ALL - :1 :0 +PONG"},
			{"LRANGE l 0 -1;LRANGE l 0 -1;LTRIM l 1 0;LRANGE l 0 -1;PING", "ALL ALL +OK *0 +PONG"},
			{"LPOP l 1000000;LLEN l;PING", "ALL :0 +PONG"},
			{"MULTI;LRANGE l 0 -1;DEL l;LRANGE l 0 -1;EXEC;PING", "+OK +QUEUED +QUEUED +QUEUED *3 ALL :1 *0 +PONG"},
			{"CLIENT REPLY SKIP;LRANGE l 0 -1;PING;DEL l", "+PONG :1"},
		} {
			p.do(push...)
			var all strings.Builder
			for command := range strings.SplitSeq(script.commands, ";") {
				all.WriteString(request(strings.Fields(command)...))
			}
			p.send(all.String())
			var got strings.Builder
			expected := strings.ReplaceAll(script.replies+" ", " ", "\r\n")
			expected = strings.ReplaceAll(strings.ReplaceAll(expected, "-\r\n", "$-1\r\n"), "ALL\r\n", string(want))
			for got.Len() < len(expected) {
				got.WriteString(p.read())
			}
			assert.True(t, expected == got.String(), "%s: %.300q", script.commands, got.String())
		}
	})
}

// TestNoKeyIsEvictedForADeletedList deletes a list that takes half of the memory, and needs this memory at once.
func TestNoKeyIsEvictedForADeletedList(t *testing.T) { // types:T11
	p := startNode(t, "unix", "--maxmemory", "16mb", "--maxmemory-policy", "allkeys-random").dial()
	for range 80 {
		push := []string{"RPUSH", "l"}
		for range 1000 {
			push = append(push, strings.Repeat("x", 100))
		}
		p.do(push...)
	}
	for _, command := range []string{"PING", "DEL l"} {
		p.do(strings.Fields(command)...)
		for i := range 40 {
			p.do("SET", command+strconv.Itoa(i), strings.Repeat("x", 100_000))
		}
		assert.Contains(t, p.do("INFO", "stats"), "\r\nevicted_keys:0\r\n", "after "+command)
	}
}
