package netio

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// startWithSlowSearch returns a node, and a query that takes it many seconds.
func startWithSlowSearch(t *testing.T) (n *testNode, query string) {
	n = startNode(t, "tcp")
	n.accepts(t, "FT.CREATE docs SCHEMA text TEXT")
	for i := range 1000 {
		require.Equal(t, ":1\r\n", n.ask("HSET", strconv.Itoa(i), "text", strings.Repeat("abcdefgh ", 100)))
	}
	return n, strings.Repeat("%%%abcdwxyz%%%|", 2000) + "tea"
}

func TestASearchEndsAtItsTimeout(t *testing.T) {
	n, query := startWithSlowSearch(t)
	const timedOut = "-Timeout limit was reached"
	assert.Contains(t, n.ask("FT.SEARCH", "docs", query, "TIMEOUT", "1"), timedOut)
	n.accepts(t, "CONFIG SET search-timeout 1")
	assert.Contains(t, n.ask("FT.AGGREGATE", "docs", query), timedOut)
	assert.Equal(t, "*1\r\n:1000\r\n", n.ask("FT.SEARCH", "docs", "abcdefgh", "LIMIT", "0", "0", "TIMEOUT", "0"))

	c := n.dial()
	c.do("MULTI")
	c.do("FT.SEARCH", "docs", query)
	c.do("SET", "after", "1")
	assert.Regexp(t, `^\*2\r\n`+timedOut+`.*\r\n\+OK`, c.do("EXEC"))

	n.accepts(t, "FT.INFO docs;FT.DROPINDEX docs DD") // these have no timeout
	assert.Equal(t, ":1\r\n", n.ask("DBSIZE"))
}

// takeHalfCloseForGone makes the test's nodes cancel long reads at the end of input, so that the client sees the error.
func takeHalfCloseForGone(t *testing.T) {
	usual := halfClosedTime
	halfClosedTime = 0
	t.Cleanup(func() { halfClosedTime = usual })
}

func TestASearchEndsWhenItsClientIsGone(t *testing.T) {
	takeHalfCloseForGone(t)
	n, query := startWithSlowSearch(t)
	c, search := n.dial(), resp.AppendCommandString(nil, "FT.SEARCH", "docs", query)
	c.send(strings.Repeat(string(search), 2) + "PING\r\n")
	c.closeWrite()
	assert.Regexp(t, `^(-ERR the search was canceled.*\r\n){2}\+PONG\r\n$`, c.rest())
}

func TestASearchContinuesAfterItsClientHasHalfClosed(t *testing.T) {
	n, query := startWithSlowSearch(t)
	n.server.mu.Lock() // the server reads nothing until the input has ended
	c := n.dial()
	c.send(request("FT.SEARCH", "docs", query, "TIMEOUT", "250"))
	c.send(request("FT.SEARCH", "docs", "abcdefgh", "LIMIT", "0", "0"))
	c.closeWrite()
	n.server.mu.Unlock()
	assert.Regexp(t, `^-Timeout limit was reached.*\r\n\*1\r\n:1000\r\n$`, c.rest())
}
