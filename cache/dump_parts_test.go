package cache

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/resp"
)

func newPartsClient(t *testing.T) *testClient {
	tc := newTestClient(t)
	tc.table = NewTable(Commands, []Command{RestoreParts})
	return tc
}

// inParts is InParts for strings.
func inParts(command ...string) (all [][]string) {
	var args [][]byte
	for _, word := range command {
		args = append(args, []byte(word))
	}
	for _, part := range InParts(args) {
		var words []string
		for _, arg := range part {
			words = append(words, string(arg))
		}
		all = append(all, words)
	}
	return all
}

func TestACommandInPartsHasTheEffectOfTheWhole(t *testing.T) {
	simtest.Slow(t)
	long, short := strings.Repeat("0123456789", commandPartBytes/4), strings.Repeat("s", commandPartBytes-1)
	source := newTestClient(t)
	source.do("XADD", "k", "1-1", "f", long)
	source.do("XGROUP", "CREATE", "k", "g", "0")
	for _, command := range [][]string{
		{"SET", "k", long, "PXAT", "7000000000000"},
		{"SET", "k", ""},
		{"SET", "a}{b", long[:commandPartBytes]},
		{"RPUSH", "{tag}k", short, short, long, "", short, short, short, long},
		{"HSET", "k", long, long},
		{"SADD", "k", long},
		{"ZADD", "k", "1.5", long},
		{"RESTORE", "k", "0", bulk(t, source.do("DUMP", "k"))},
		{"ZADD", "k", "no score", long},
	} {
		whole, parted, key := newTestClient(t), newPartsClient(t), command[1]
		want, reply := whole.do(command...), ""
		for _, part := range inParts(command...) {
			require.Equal(t, ":0\r\n", parted.do("EXISTS", key), "only the last command changes the key")
			require.Equal(t, Slot([]byte(key)), Slot([]byte(part[1])))
			require.Less(t, len(resp.AppendCommandString(nil, part...)), 1<<20)
			reply = parted.do(part...)
		}
		assert.Equal(t, want, reply, command[0])
		for _, question := range [][]string{{"DUMP", key}, {"PEXPIRETIME", key}, {"DBSIZE"}} {
			assert.True(t, whole.do(question...) == parted.do(question...), "%s after %s", question[0], command[0])
		}
	}
}

func TestIncompletePartsChangeNothing(t *testing.T) {
	parts := inParts("SET", "k", strings.Repeat("v", 2*commandPartBytes))
	last := parts[len(parts)-1]
	for lost := 0; lost < len(parts)-1; lost += 2 {
		tc := newPartsClient(t)
		tc.do("SET", "k", "old")
		for i, part := range parts[:len(parts)-1] {
			if i != lost {
				tc.do(part...)
			}
		}
		assert.NotEqual(t, ":-1\r\n", tc.do("TTL", last[2]), "parts that nobody joins must expire")
		assert.Contains(t, tc.do(last...), "-ERR parts of the value are missing")
		assert.Equal(t, "old", bulk(t, tc.do("GET", "k")))
		assert.Equal(t, ":1\r\n", tc.do("DBSIZE"))
	}
}

func TestPartsCanOnlyCreateTheKeyThatIsNamed(t *testing.T) {
	command := func(words ...string) string { return string(resp.AppendCommandString(nil, words...)) }
	for _, text := range []string{command("SET", "other", "v"), command("FLUSHALL"), command("SET", "k"), command("SET", "k", "v") + "x", "rubbish"} {
		tc := newPartsClient(t)
		tc.do("HSET", "parts", "0", text)
		assert.Contains(t, tc.do("RESTORE-PARTS", "k", "parts", "1"), "-ERR the parts are not a command", "%q", text)
		assert.Equal(t, ":1\r\n", tc.do("DBSIZE"))
	}
}

func TestPartsThatAreIntegersKeepTheirDigits(t *testing.T) {
	tc := newPartsClient(t)
	tc.do("HSET", "{k}parts", "0", "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$4\r\n", "1", "12", "2", "34", "3", "\r\n")
	require.Equal(t, "+OK\r\n", tc.do(RestoreParts.Name, "k", "{k}parts", "4"))
	require.Equal(t, "1234", bulk(t, tc.do("GET", "k")))
}
