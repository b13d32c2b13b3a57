package cache

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/resp"
)

// At level 13, the results are those of RedisJSON 2.8.3.
func TestJSONPathsWorkAsInRedisFromLevel13On(t *testing.T) {
	for _, tt := range []struct{ doc, write, reply, want, atLevel12 string }{
		{`[1,2,3]`, `DEL k $[-9]`, ":1\r\n", `[2,3]`, `[1,2,3]`},
		{`[{}]`, `SET k $[-9].x 7`, "+OK\r\n", `[{"x":7}]`, `[{}]`},
		{`[[1],[2]]`, `DEL k $[?(@[-5]==1)]`, ":1\r\n", `[[2]]`, `[[1],[2]]`},
		{`[1,2]`, `NUMINCRBY k $[1,-1] 3`, bulkReply("[5,8]"), `[1,8]`, `[1,5]`},
		{`[1,2]`, `NUMMULTBY k [0,1,0,0] 3`, bulkReply("27"), `[27,6]`, `[3,6]`},
		{`{"a":{"a":{"n":1}}}`, `NUMINCRBY k $..a..n 1`, bulkReply("[2,3]"), `{"a":{"a":{"n":3}}}`, `{"a":{"a":{"n":2}}}`},
		{`[true]`, `TOGGLE k $[0,0]`, "*2\r\n:0\r\n:1\r\n", `[true]`, `[false]`},
		{`["x"]`, `STRAPPEND k $[0,0] "y"`, "*2\r\n:2\r\n:3\r\n", `["xyy"]`, `["xy"]`},
		{`[[]]`, `ARRAPPEND k $[0,0] 5 6`, "*2\r\n:2\r\n:4\r\n", `[[5,6,5,6]]`, `[[5,6]]`},
		{`[[1,2]]`, `ARRINSERT k $[0,0] -1 5`, "*2\r\n:3\r\n:4\r\n", `[[1,5,5,2]]`, `[[1,5,2]]`},
		{`[[1,2,3]]`, `ARRPOP k $[0,0]`, "*2\r\n$1\r\n3\r\n$1\r\n2\r\n", `[[1]]`, `[[1,2]]`},
		{`[[1,2,3]]`, `ARRPOP k $[0,0,0,0] 1`, "*4\r\n$1\r\n2\r\n$1\r\n3\r\n$1\r\n1\r\n$-1\r\n", `[[]]`, `[[1,3]]`},
		{`[[1,2,3,4]]`, `ARRTRIM k $[0,0] 1 -1`, "*2\r\n:3\r\n:2\r\n", `[[3,4]]`, `[[2,3,4]]`},
	} {
		tc, args := newTestClient(t), bytes.Fields([]byte("JSON."+tt.write))
		tc.do("JSON.SET", "k", "$", tt.doc)
		assert.Equal(t, tt.reply, tc.line("JSON."+tt.write), tt.write)
		assert.Equal(t, bulkReply(tt.want), tc.do("JSON.GET", "k"), tt.write)

		tc.do("JSON.SET", "k", "$", tt.doc)
		old := tc.call(tc.table.Find(args), args, new(resp.Reply))
		old.Level = 12
		tc.all.Do(old)
		assert.Equal(t, bulkReply(tt.atLevel12), tc.do("JSON.GET", "k"), tt.write)
	}
}

func TestARedisReplicaGetsTheDocumentIfAWriteWouldDifferThere(t *testing.T) {
	tc, sink := newTappedClient(t)
	for line, isValue := range map[string]bool{
		"JSON.MSET k $.b {} k $.b.c 5": true, "JSON.ARRINSERT k $..* 0 9": true, "JSON.MSET k $.b 1 other $ 1": false,
	} {
		tc.line(`JSON.SET k $ {"a":[[1]]}`)
		sink.take()
		tc.line(line)
		if sent := sink.take(); isValue {
			assert.Contains(t, sent, "RESTORE k", line)
		} else {
			assert.Contains(t, sent, line)
		}
	}
}
