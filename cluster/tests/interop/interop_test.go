//go:build interop

package interop

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/resp/redistest"
)

// startRedis starts a redis-server and returns its Unix socket.
func startRedis(t testing.TB, args ...string) (socket string) {
	return redistest.Listen(t, redistest.Redis(t), args...)
}

func TestAbuseIsAnsweredAsRedisDoes(t *testing.T) { // seed:P2, seed:P3, seed:P4
	redis := startRedis(t)
	// Two intended differences are not tested. HELLO 3 SETNAME a foo sets the name in Redis 7.0 although it
	// fails. "GET /" before "Host:" gets no reply there.
	args := func(n int) (all []string) {
		for i := range n {
			all = append(all, fmt.Sprint("argument", i))
		}
		return all
	}
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network, "--save", "")
		for _, in := range []string{
			request("x", "a", "b"), request("x"), request(""), request("x", strings.Repeat("y", 200)), request(strings.Repeat("x", 200), "a"),
			request("a\r\nb", "c\nd"), request("a\x00b", "c\x00d"), request(append([]string{"foo"}, args(50)...)...),
			"*0\r\n", "*-1\r\n", "\r\n", "*-7\r\n" + request("PING"), "\r\n\n" + request("PING"), "PING\r\n", "ping\n", "  PING  \r\n",
			"*1\r\n$-1\r\n", "*1\r\n$536870913\r\n", "*2147483648\r\n", "*1048577\r\n", "*x\r\n", "*1\r\n$x\r\n", "*1\r\n!\r\n",
			"*1\r\n$4\r\nPINGxx", "*1\r\n$4\r\nPINGxx" + request("ECHO", "a"), strings.Repeat("x", 70_000), strings.Repeat("x ", 40_000),
			"SET k \"a\\x41\\n\" \r\nGET k\r\n", "SET k 'a\\'b'\r\nGET k\r\n", "GET \"k\r\n", "GET 'k'x\r\n", "\"\"\r\n",
			"POST / HTTP/1.1\r\nHost: localhost\r\n\r\n", "Host: x\r\nPING\r\n", request("HOST:", "x"), request("POST"),
			request("GET"), request("GET", "a", "b"), request("PING", "a", "b"), request("SET", "a"), request("MSET", "a"), request("MSET", "a", "b", "c"),
			request("SELECT", "16"), request("SELECT", "x"), request("SELECT", "-1"), request("SELECT", "99999999999"), request("SELECT", "1.0"), request("SELECT"),
			request("QUIT") + request("PING"), request("QUIT", "now") + request("PING"),
			request("ECHO"), request("DBSIZE", "x"), request("TIME", "x"), request("FLUSHALL", "x"), request("SWAPDB", "x", "1"),
			request("CLIENT"), request("CLIENT", "foo"), request("CLIENT", "SETNAME"), request("CLIENT", "SETNAME", "a b"), request("CLIENT", "SETNAME", "ok") + request("CLIENT", "GETNAME"),
			request("CLIENT", "GETNAME"), request("CLIENT", "GETNAME", "x"), request("CLIENT", "ID", "x"), request("CLIENT", "LIST", "foo"), request("CLIENT", "LIST", "ID"),
			request("CLIENT", "LIST", "ID", "x"), request("CLIENT", "LIST", "TYPE", "foo"), request("CLIENT", "LIST", "TYPE", "replica"), request("CLIENT", "LIST", "ID", "999999"), request("CLIENT", "INFO", "x"),
			request("CONFIG"), request("CONFIG", "foo"), request("CONFIG", "GET"), request("CONFIG", "SET"), request("CONFIG", "SET", "a"),
			request("CONFIG", "GET", "no-such-name"), request("CONFIG", "SET", "no-such-name", "1"), request("CONFIG", "SET", "maxmemory", "x"), request("CONFIG", "SET", "maxmemory", "-1"),
			request("CONFIG", "SET", "maxmemory-policy", "foo"), request("CONFIG", "SET", "timeout", "-1"), request("CONFIG", "SET", "timeout", "x"), request("CONFIG", "SET", "hz"),
			request("CONFIG", "SET", "timeout", "0", "timeout", "0"), request("CONFIG", "SET", "timeout", "0", "no-such-name", "1"), request("CONFIG", "SET", "hz", "10", "timeout"), request("CONFIG", "SET", "databases", "3"),
			request("CONFIG", "GET", "maxmemory"), request("CONFIG", "GET", "databases"), request("CONFIG", "GET", "save"), request("CONFIG", "GET", "appendonly"),
			request("OBJECT"), request("OBJECT", "foo", "k"), request("OBJECT", "ENCODING"), request("OBJECT", "ENCODING", "none"), request("OBJECT", "HELP"),
			request("COMMAND", "foo"), request("COMMAND", "GETKEYS"), request("COMMAND", "GETKEYS", "GET", "k"), request("COMMAND", "GETKEYS", "MSET", "a", "1", "b", "2"), request("COMMAND", "GETKEYS", "foo"),
			request("COMMAND", "GETKEYS", "PING"), request("COMMAND", "GETKEYS", "GET"), request("COMMAND", "INFO", "foo"), request("COMMAND", "COUNT", "x"), request("COMMAND", "LIST", "foo"),
			request("COMMAND", "LIST", "FILTERBY", "foo", "x"), request("COMMAND", "LIST", "FILTERBY", "PATTERN", "mge*"), request("COMMAND", "DOCS", "foo"), request("COMMAND", "INFO", "GET", "foo", "set"),
			request("HELLO", "1"), request("HELLO", "x"), request("HELLO", "4"), request("HELLO", ""), request("HELLO", "3", "foo"), request("HELLO", "3", "AUTH"), request("HELLO", "3", "AUTH", "default"),
			request("HELLO", "3", "AUTH", "other", "x") + request("GET", "none"), request("HELLO", "3", "SETNAME") + request("GET", "none"), request("HELLO", "3", "SETNAME", "a b") + request("GET", "none"),
			request("HELLO", "3", "AUTH", "other", "x", "SETNAME", "a") + request("CLIENT", "GETNAME"),
			request("HELLO", "3", "AUTH", "other", "x", "foo"), request("HELLO", "3", "AUTH", "other", "x", "SETNAME", "a b"), request("HELLO", "2", "SETNAME", "", "foo"),
			request("SHUTDOWN", "foo"), request("SHUTDOWN", "NOSAVE", "SAVE"), request("SHUTDOWN", "ABORT"), request("SHUTDOWN", "ABORT", "NOW"), request("INFO", "no-such-section"),
			request("SCAN"), request("SCAN", "x"), request("SCAN", "0", "COUNT"), request("SCAN", "0", "COUNT", "0"), request("SCAN", "0", "COUNT", "x"), request("SCAN", "0", "foo", "x"), request("RANDOMKEY", "x"), request("RANDOMKEY"),
		} {
			want := exchange(t, "unix", redis, in)
			got := exchange(t, n.network, n.addr.String(), in)
			assert.Equal(t, want, withoutOwnPolicies(got), "%.100q", in)
			exchange(t, "unix", redis, request("FLUSHALL"))
			n.ask("FLUSHALL")
		}
	})
}
