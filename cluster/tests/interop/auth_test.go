//go:build interop

package interop

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPasswordsAreRequiredAsInRedis(t *testing.T) { // seed:P3, seed:P4
	redis := startRedis(t, "--requirepass", "secret")
	all := func(commands ...string) string {
		var in string
		for _, c := range commands {
			in += request(strings.Fields(c)...)
		}
		return in
	}
	large := strings.Repeat("v", 16385)
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network, "--requirepass", "secret")
		for _, in := range []string{
			all("foo a", "GET", "GET k", "CLIENT foo", "CLIENT ID", "CLIENT", "CONFIG GET x", "INFO", "KEYS *", "DBSIZE", "MGET a b", "COMMAND", "PING", "TIME", "SHUTDOWN foo"),
			all("AUTH secret", "GET k", "AUTH a b c", "AUTH default secret", "RESET", "GET k", "RESET x", "RESET", "QUIT", "AUTH secret"),
			all("AUTH secret", "SELECT 3", "CLIENT SETNAME a", "RESET", "AUTH secret", "CLIENT GETNAME", "GET k"),
			all("SET k " + large), all("AUTH secret", "STRLEN "+large, "RESET", "STRLEN "+large), all("DEL a b c d e f g h i", "DEL a b c d e f g h i j"),
			all("AUTH secret", "DEL a b c d e f g h i j", "RESET", "DEL a b c d e f g h i j"), all("QUIT"),
			"GET k\r\nAUTH secret\r\nGET k\r\n", "POST / HTTP/1.1\r\nHost: x\r\n", all("AUTH " + large), // Redis allows 16384 bytes here, Duva 1024
		} {
			assert.Equal(t, exchange(t, "unix", redis, in), exchange(t, network, n.addr.String(), in), "%.200q", in)
		}
		// In a pipeline, Redis drops its reply to a wrong password.
		for _, commands := range [][]string{
			{"AUTH", "AUTH a b c", "AUTH x", "AUTH u secret", "AUTH default x", "AUTH DEFAULT secret", "GET k", "AUTH default secret", "GET k", "AUTH x", "GET k", "AUTH x secret"},
			{"HELLO", "HELLO 3", "HELLO 4", "HELLO x", "HELLO 3 AUTH default x", "HELLO 3 SETNAME a", "HELLO 3 foo", "GET k", "AUTH secret", "CLIENT INFO foo"},
		} {
			theirs, ours := dial(t, "unix", redis), n.dial()
			for _, command := range commands {
				assert.Equal(t, theirs.do(strings.Fields(command)...), ours.do(strings.Fields(command)...), command)
			}
		}
	})
}

func TestPasswordsAreChangedAsInRedis(t *testing.T) {
	redis := startRedis(t)
	n := startNode(t, "tcp")
	for _, dial := range []func() *testClient{func() *testClient { return dial(t, "unix", redis) }, n.dial} {
		var got []string
		admin, early := dial(), dial()
		early.do("PING")
		say := func(p *testClient, words string) { got = append(got, p.do(strings.Split(words, " ")...)) }
		say(admin, "AUTH x")
		say(admin, "AUTH default x")
		say(admin, "AUTH u x")
		say(admin, "CONFIG SET requirepass p")
		say(admin, "CONFIG GET requirepass")
		say(early, "PING")
		late := dial()
		say(late, "PING")
		say(admin, "CONFIG SET requirepass q")
		say(late, "AUTH p")
		say(admin, "CONFIG SET requirepass ")
		say(late, "PING")
		say(late, "HELLO 3")
		say(late, "AUTH q")
		say(late, "AUTH default anything")
		say(admin, "CONFIG SET requirepass q")
		say(late, "PING")
		say(late, "RESET")
		say(late, "PING")
		assert.Equal(t, []string{
			"-ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?\r\n",
			"+OK\r\n", "-WRONGPASS invalid username-password pair or user is disabled.\r\n", "+OK\r\n", "*2\r\n$11\r\nrequirepass\r\n$1\r\np\r\n",
			"+PONG\r\n", "-NOAUTH Authentication required.\r\n", "+OK\r\n", "-WRONGPASS invalid username-password pair or user is disabled.\r\n",
			"+OK\r\n", "+PONG\r\n",
			"-NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used " +
				"to authenticate the client and select the RESP protocol version at the same time\r\n",
			"-ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?\r\n",
			"+OK\r\n", "+OK\r\n", "+PONG\r\n", "+RESET\r\n", "-NOAUTH Authentication required.\r\n",
		}, got)
	}
}
