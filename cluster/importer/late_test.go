package importer

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// Each command runs at the time 5000. A reply follows an arrow.
func TestKeysOfLateCommandsAreCopied(t *testing.T) {
	for _, tt := range []struct{ lines, aside string }{
		{"SET a 1 PXAT 9000; PEXPIREAT a 99000", ""},
		{"SET a 1 PXAT 4000", ""},
		{"SET a 1 PXAT 4000; PEXPIREAT a 99000", "0 a"},
		{"SET a 1 PXAT 5050; PERSIST a", "0 a"},
		{"HSET h f 1; PEXPIREAT h 4000; HSET h g 1; PEXPIREAT h 99000", "0 h"},
		{"SET a 1 EXAT 4; SET a 2 KEEPTTL", "0 a"},
		{"SET a 1 PX 50; INCR a", "0 a"},
		{"RESTORE a 4000 x ABSTTL; XADD a 1-1 f v", "0 a"},
		{"SET a 1 PXAT 4000; INCR a; DEL a; INCR a", ""},
		{"SET a 1 PXAT 4000; INCR a; SET a 1; INCR a", ""},
		{"SET a 1 PXAT 4000; INCR a; FLUSHDB; INCR a", ""},
		{"SET a 1 PXAT 4000; RENAME a b -> ERR no such key; DEL a", "0 b"},
		{"SADD a 1; PEXPIREAT a 4000; SADD a 2; SUNIONSTORE b a; RENAME b c", "0 a, 0 b, 0 c"},
		{"SET a 1 PXAT 4000; MOVE a 2", "0 a, 2 a"},
		{"SET a 1 PXAT 4000; COPY a b DB 3", "0 a, 3 b"},
		{"SET a 1 PXAT 4000; SWAPDB 0 1; INCR a", ""},
		{"SET a 1 PXAT 4000; INCR a; SWAPDB 0 1", "0 a, 1 a"},
		{"HSETEX h PXAT 9000 FIELDS 1 f 1; HPERSIST h FIELDS 1 f", ""},
		{"HSETEX h PXAT 4000 FIELDS 1 f 1; HSETEX h PXAT 9000 FIELDS 1 g 1; HPERSIST h FIELDS 1 f", "0 h"},
		{"HPEXPIREAT h 4000 FIELDS 1 f; HDEL h f; HSET h f 1; HSETEX h PXAT 9000 FIELDS 1 f 1", ""},
		{"HPEXPIREAT h 4000 FIELDS 1 f; HSETEX h KEEPTTL FIELDS 1 f 1", "0 h"},
		{"PEXPIREAT h 99000; HPEXPIREAT h 4000 FIELDS 1 f; HSET h g 1", "0 h"},
		{"HPEXPIREAT h 4000 FIELDS 1 f; DEL h; HINCRBY h f 1", ""},
		{"INCR a -> UNKNOWN outcome; DEL a", "0 a"},
		{"INCR a -> OOM no memory; COPY a b", "0 a, 0 b"},
	} {
		p := NewPlan(commands, alone)
		for line := range strings.SplitSeq(tt.lines, "; ") {
			line, fault, _ := strings.Cut(line, " -> ")
			require.NoError(t, p.Ended(0, resp.AppendCommand(nil, words(line)...), Result{Fault: fault, Sent: 5000, Received: 5000}))
		}
		var aside []string
		for _, k := range p.Aside() {
			aside = append(aside, fmt.Sprint(k.DB, " ", k.Name))
		}
		assert.Equal(t, tt.aside, strings.Join(aside, ", "), tt.lines)
		assert.Empty(t, p.Left(), tt.lines)
	}
}

func TestADeadlineMovesWithItsKey(t *testing.T) {
	p := NewPlan(commands, alone)
	for i, line := range []string{"SET a 1 PXAT 9000", "RENAME a b", "INCR a", "INCR b"} {
		require.NoError(t, p.Ended(0, resp.AppendCommand(nil, words(line)...), Result{Received: int64(5000 * i)}))
	}
	assert.Equal(t, []Key{{0, "b"}}, p.Aside())
}

// The commands are those that Redis 8.8 and Valkey 9.1 send to replicas.
func TestCommandsOfLaterVersionsHaveEquivalents(t *testing.T) {
	for _, tt := range []struct {
		line, same, left string
		aside            int
	}{
		{line: "SET a 3 IFNE nx KEEPTTL", same: "SET a 3 KEEPTTL"},
		{line: "SET a nx XX GET PXAT 7", same: "SET a nx PXAT 7"},
		{line: "DELEX a IFEQ 3", same: "DEL a"},
		{line: "MSETEX 2 x 1 y 2 NX PXAT 7", same: "SET x 1 PXAT 7; SET y 2 PXAT 7"},
		{line: "MSETEX 9 x 1", same: "MSETEX 9 x 1"},
		{line: "HSETEX h KEEPTTL FIELDS 1 a 2.5", same: "HSETEX h KEEPTTL FIELDS 1 a 2.5"},
		{line: "HSETEX h FNX FIELDS 1 a 2.5", same: "HSET h a 2.5"},
		{line: "HSETEX h FXX PXAT 7 FIELDS 1 e 4", same: "HSETEX h PXAT 7 FIELDS 1 e 4"},
		{line: "HPEXPIREAT h 7 FIELDS 1 c", same: "HPEXPIREAT h 7 FIELDS 1 c"},
		{line: "HGETDEL h FIELDS 2 b c", same: "HDEL h b c"},
		{line: "XADD s KEEPREF MAXLEN = 10 1-1 keepref 1", same: "XADD s MAXLEN = 10 1-1 keepref 1"},
		{line: "XADD s ACKED MAXLEN 10 IDMP p i 1-1 a 1", same: "XADD s 1-1 a 1; XIDMPRECORD s p i 1-1; XTRIM s ACKED MAXLEN 10"},
		{line: "XADD s IDMP p i * a 1"},
		{line: "XTRIM s MAXLEN 1 KEEPREF", same: "XTRIM s MAXLEN 1"},
		{line: "XTRIM s MAXLEN = 1 DELREF LIMIT 9", same: "XTRIM s MAXLEN = 1 DELREF"},
		{line: "XACKDEL s g IDS 2 1-1 2-1", same: "XACKDEL s g IDS 2 1-1 2-1"},
		{line: "PFCOUNT sketch"},
		{line: "SCRIPT LOAD x"},
	} {
		p := NewPlan(commands, alone)
		jobs, err := p.Add(words(tt.line), nil)
		require.NoError(t, err, tt.line)
		var same []string
		for _, j := range jobs {
			same = append(same, string(bytes.Join(j.Args, []byte(" "))))
		}
		assert.Equal(t, tt.same, strings.Join(same, "; "), tt.line)
		assert.Equal(t, tt.left, p.Left(), tt.line)
		assert.Equal(t, tt.aside, p.Count(), tt.line)
	}
}
