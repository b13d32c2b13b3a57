package session

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNothingRunsBeforeThePassword(t *testing.T) { // seed:P4
	w := newWorld()
	w.shared.RequirePassword("sécret")
	c := w.connect()
	for _, tt := range [][2]string{
		{"foo", "-ERR unknown command 'foo'\r\n"},
		{"GET", "-ERR wrong number of arguments for 'get' command\r\n"},
		{"SET k v", "-NOAUTH Authentication required.\r\n"},
		{"CLIENT ID", "-NOAUTH Authentication required.\r\n"},
		{"DBSIZE", "-NOAUTH Authentication required.\r\n"},
		{"KEYS *", "-NOAUTH Authentication required.\r\n"},
		{"CONFIG GET dir", "-NOAUTH Authentication required.\r\n"},
		{"AUTH", "-ERR wrong number of arguments for 'auth' command\r\n"},
		{"AUTH a b c", "-ERR syntax error\r\n"},
		{"AUTH sécre", "-" + errWrongPass + "\r\n"},
		{"AUTH other sécret", "-" + errWrongPass + "\r\n"},
		{"HELLO", "-" + errHelloNoAuth + "\r\n"},
		{"HELLO 3 AUTH default x SETNAME a", "-" + errWrongPass + "\r\n"},
		{"HELLO 3 AUTH default sécret SETNAME \xff", "-ERR Client names cannot contain spaces, newlines or special characters.\r\n"},
		{"PING", "-NOAUTH Authentication required.\r\n"},
		{"AUTH default sécret", "+OK\r\n"},
		{"GET k", "$-1\r\n"},
		{"AUTH wrong", "-" + errWrongPass + "\r\n"},
		{"PING", "+PONG\r\n"},
	} {
		assert.Equal(t, tt[1], c.do(lines(tt[0])), tt[0])
	}
}

func TestAuthenticatedClientsStaySoWhenThePasswordChanges(t *testing.T) {
	w := newWorld()
	before := w.connect()
	assert.Equal(t, "-"+errNoPassword+"\r\n", before.do(lines("AUTH x")))
	assert.Equal(t, "+OK\r\n", before.do(lines("AUTH default x")))
	assert.Equal(t, "-"+errWrongPass+"\r\n", before.do(lines("AUTH other x")))
	w.shared.RequirePassword("p")
	assert.Equal(t, "+PONG\r\n", before.do(lines("PING")))
	after := w.connect()
	assert.Equal(t, "-"+errNoAuth+"\r\n", after.do(lines("PING")))
	w.shared.RequirePassword("")
	assert.Equal(t, "+PONG\r\n", after.do(lines("PING")))
	assert.Equal(t, "-"+errHelloNoAuth+"\r\n", after.do(lines("HELLO 3")), "as in Redis")
	w.shared.RequirePassword("q")
	assert.Equal(t, "-"+errNoAuth+"\r\n", after.do(lines("PING")))
}

func TestOnlyUnauthenticatedClientsHaveSmallLimits(t *testing.T) { // seed:P3
	w := newWorld()
	w.shared.RequirePassword("p")
	large := "SET k " + strings.Repeat("v", 1100)
	many := "DEL a b c d e f g h i j k"
	for _, in := range []string{large, many} {
		c := w.connect()
		assert.Contains(t, c.do(lines(in)), "-ERR Protocol error: unauthenticated ")
		assert.True(t, c.Closing())
		for _, enter := range []string{"AUTH p", "HELLO 2 AUTH default p"} {
			c = w.connect()
			assert.NotContains(t, c.do(lines(enter)+lines(in)), "-")
			assert.False(t, c.Closing())
			c.do(lines("RESET") + lines(in))
			assert.True(t, c.Closing(), "RESET must restore the limits")
		}
		c = w.connect()
		w.shared.RequirePassword("")
		c.do(lines(in))
		assert.False(t, c.Closing(), "no password, no small limits")
		w.shared.RequirePassword("p")
	}
}

func TestResetRestoresTheStateOfANewConnection(t *testing.T) {
	w := newWorld()
	w.shared.RequirePassword("p")
	c := w.connect()
	c.do(lines("HELLO 3 AUTH default p SETNAME a"))
	c.do(lines("SELECT 3"))
	c.do(lines("CLIENT SETINFO LIB-NAME x"))
	assert.Equal(t, "_\r\n+RESET\r\n-"+errNoAuth+"\r\n+OK\r\n$-1\r\n", c.do(lines("GET none / RESET / PING / AUTH p / GET none")))
	name, _ := c.Library()
	assert.Equal(t, []any{0, int8(2), "", "x"}, []any{c.DB(), c.Proto(), c.Name(), name})
}
