package netio

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// exchange sends bytes on a new connection, closes the sending side, and returns everything that arrives.
func exchange(t testing.TB, network, address, in string) string {
	p := dial(t, network, address)
	defer p.Close()
	_, _ = io.WriteString(p, in) // the server may close the connection meanwhile
	if c, ok := p.Conn.(interface{ CloseWrite() error }); ok {
		_ = c.CloseWrite()
	}
	b, err := io.ReadAll(p.in)
	if err != nil {
		require.NotErrorIs(t, err, os.ErrDeadlineExceeded)
	}
	return string(b)
}

// wrongs has wrong input with the replies of redis-server 7.0. TestRedisAnswersWrongInputTheSameWay compares them. The
// rest of the input is not read after an error that closes the connection.
var wrongs = []struct{ why, in, want string }{
	{"the error for an unknown command shows its arguments and ends with a blank", request("x", "a", "b"), "-ERR unknown command 'x', with args beginning with: 'a' 'b' \r\n"},
	{"it has the same form without arguments", request("x"), "-ERR unknown command 'x'\r\n"},
	{"it shows 128 bytes of the name", request(strings.Repeat("x", 200), "a"), "-ERR unknown command '" + strings.Repeat("x", 128) + "', with args beginning with: 'a' \r\n"},
	{"it shows 128 bytes of all arguments together", request("x", strings.Repeat("y", 200), "z"), "-ERR unknown command 'x', with args beginning with: '" + strings.Repeat("y", 128) + "' \r\n"},
	{"it has blanks for line ends", request("a\r\nb", "c\nd"), "-ERR unknown command 'a  b', with args beginning with: 'c d' \r\n"},
	{"it shows names and arguments up to the first zero byte", request("a\x00b", "c\x00d"), "-ERR unknown command 'a', with args beginning with: 'c' \r\n"},
	{"an empty name", request(""), "-ERR unknown command ''\r\n"},
	{"arity", request("GET") + request("PING"), "-ERR wrong number of arguments for 'get' command\r\n+PONG\r\n"},
	{"arity of a subcommand", request("CONFIG", "GET"), "-ERR wrong number of arguments for 'config|get' command\r\n"},

	{"*0 is ignored", "*0\r\n" + request("PING"), "+PONG\r\n"},
	{"*-1 is ignored", "*-1\r\n" + request("PING"), "+PONG\r\n"},
	{"any negative length is ignored", "*-7\r\n" + request("PING"), "+PONG\r\n"},
	{"empty lines are ignored", "\r\n\n\r\n" + request("PING"), "+PONG\r\n"},
	{"an argument of -1 bytes closes the connection", "*1\r\n$-1\r\n" + request("PING"), "-ERR Protocol error: invalid bulk length\r\n"},
	{"an argument of more than 512 MB closes the connection", "*1\r\n$536870913\r\n", "-ERR Protocol error: invalid bulk length\r\n"},
	{"more than INT_MAX arguments close the connection", "*2147483648\r\n", "-ERR Protocol error: invalid multibulk length\r\n"},
	{"a command may have more than a million arguments, which do not arrive here", "*1048577\r\n", ""},
	{"the number of arguments is not a number", "*x\r\n", "-ERR Protocol error: invalid multibulk length\r\n"},
	{"an argument does not begin with $", "*1\r\n!\r\n", "-ERR Protocol error: expected '$', got '!'\r\n"},
	{"the two bytes after an argument may have any value", "*1\r\n$4\r\nPINGxx" + request("ECHO", "a"), "+PONG\r\n$1\r\na\r\n"},
	{"a line over 64 kB", strings.Repeat("x", 70_000), "-ERR Protocol error: too big inline request\r\n"},
	{"a quote is not closed", "GET \"k\r\n" + request("PING"), "-ERR Protocol error: unbalanced quotes in request\r\n"},
	{"no blank follows a quote", "GET 'k'x\r\n", "-ERR Protocol error: unbalanced quotes in request\r\n"},

	{"POST, as a browser sends it, closes the connection", "POST / HTTP/1.1\r\nHost: localhost\r\n\r\n" + request("PING"), ""},
	{"a Host: line closes the connection", "Host: x\r\nPING\r\n", ""},
	{"HOST: in an array closes the connection", request("HOST:", "x") + request("PING"), ""},
}

// wrongsBefore has wrong input from a client that has not authenticated.
var wrongsBefore = []struct{ why, in, want string }{
	{"a command is refused", request("GET", "k") + request("PING"), "-NOAUTH Authentication required.\r\n-NOAUTH Authentication required.\r\n"},
	{"an unknown command gets the usual error", request("foo", "bar"), "-ERR unknown command 'foo', with args beginning with: 'bar' \r\n"},
	{"a wrong number of arguments gets the usual error", request("GET"), "-ERR wrong number of arguments for 'get' command\r\n"},
	{"ten arguments are accepted", request(strings.Fields("DEL a b c d e f g h i")...), "-NOAUTH Authentication required.\r\n"},
	{"eleven arguments close the connection", request(strings.Fields("DEL a b c d e f g h i j")...) + request("PING"), "-ERR Protocol error: unauthenticated multibulk length\r\n"},
	{"an argument of 1000 bytes is accepted", request("ECHO", strings.Repeat("x", 1000)), "-NOAUTH Authentication required.\r\n"},
	{"an argument of more than 16 KiB closes the connection", request("ECHO", strings.Repeat("x", 16385)), "-ERR Protocol error: unauthenticated bulk length\r\n"},
	{"after AUTH such commands are accepted", request("AUTH", "secret") + request(strings.Fields("DEL a b c d e f g h i j")...) + request("STRLEN", strings.Repeat("x", 16385)), "+OK\r\n:0\r\n:0\r\n"},
}

func TestWrongInputIsAnsweredAsByRedis(t *testing.T) { // seed:P2, seed:P3, seed:P4, seed:X30
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network)
		for _, w := range wrongs {
			assert.Equal(t, w.want, exchange(t, network, n.addr.String(), w.in), w.why)
		}
		assert.Equal(t, "+PONG\r\n", exchange(t, network, n.addr.String(), request("PING")+"POST /\r\n"), "earlier commands must get their replies, unlike in Redis")
		n = startNode(t, network, "--requirepass", "secret")
		for _, w := range wrongsBefore {
			assert.Equal(t, w.want, exchange(t, network, n.addr.String(), w.in), w.why)
		}
	})
}
