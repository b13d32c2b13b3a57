//go:build interop

package interop

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestDebugAndPauseAnswerAsThoseOfRedis(t *testing.T) { // seed:C10
	value := regexp.MustCompile(`Value at:0x[0-9a-f]+|lru:\d+|idle:\d+|refcount:\d+`) // Duva shows small integers as shared, like Redis 7.0
	redis, ours := dial(t, "unix", startRedis(t, "--enable-debug-command", "yes")), startNode(t, "unix", "--enable-debug-command", "yes").dial()
	compare := func(args ...string) {
		assert.Equal(t, value.ReplaceAllString(redis.do(args...), ""), value.ReplaceAllString(ours.do(args...), ""), "%.80q", args)
	}
	for _, line := range []string{
		"CLIENT PAUSE", "CLIENT PAUSE abc", "CLIENT PAUSE -1", "CLIENT PAUSE 1.5", "CLIENT PAUSE 0", "CLIENT PAUSE 0 ALL", "CLIENT PAUSE 0 foo", "CLIENT PAUSE x foo", "CLIENT PAUSE 1 WRITE x",
		"CLIENT PAUSE 100000 write", "PING", "GET k", "CLIENT UNPAUSE", "CLIENT UNPAUSE x", "SET k v", "CLIENT PAUSE 30", "PING", "CLIENT PAUSE 30 WRITE", "SET k w", "GET k",
		"DEBUG", "DEBUG foo", "DEBUG SLEEP", "DEBUG SLEEP 0", "DEBUG SLEEP x", "DEBUG SLEEP -1", "DEBUG SLEEP 0.01x", "DEBUG SLEEP 1 2", "DEBUG SET-ACTIVE-EXPIRE", "DEBUG SET-ACTIVE-EXPIRE 0", "DEBUG SET-ACTIVE-EXPIRE x", "DEBUG SET-ACTIVE-EXPIRE 1",
		"DEBUG OBJECT", "DEBUG OBJECT none", "DEBUG OBJECT a b", "DEBUG OBJECT k", "COMMAND INFO debug client|pause client|unpause", "DEBUG HELP x",
		"CONFIG GET enable-debug-command", "CONFIG SET enable-debug-command no",
	} {
		compare(strings.Fields(line)...)
	}
	for _, v := range []string{"", "1", "-128", "128", "-32769", "2147483647", "2147483648", "9999", "10000", "12345678901234567890", strings.Repeat("x", 20), "abcdefghijklmnopqrstuvwxyz0123456789"} {
		compare("SET", "k", v)
		compare("DEBUG", "OBJECT", "k")
	}
	refusing, ourRefusing := dial(t, "unix", startRedis(t)), startNode(t, "unix").dial()
	for _, line := range []string{"DEBUG", "DEBUG SLEEP 0", "DEBUG HELP", "DEBUG foo"} {
		assert.Equal(t, refusing.do(strings.Fields(line)...), ourRefusing.do(strings.Fields(line)...), line)
	}
}
