package console

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node"
)

func (b *browser) edit(body string) string {
	b.t.Helper()
	status, answer := b.post("/api/edit", body)
	require.Equal(b.t, http.StatusOK, status, answer)
	return answer
}

func TestAnEditNeedsTheValueThatTheUserHasSeen(t *testing.T) {
	n := startNode(t)
	n.ask("SELECT", "2")
	n.ask("SET", "k\xff", "<a>")
	b := startBrowser(t, n)
	const change = `{"db": 2, "key": {"bytes": "a/8="}, "commands": [["SET", {"bytes": "a/8="}, "b"]], "expect": [
		{"command": ["STRLEN", {"bytes": "a/8="}], "reply": 3}, {"command": ["GET", {"bytes": "a/8="}], "reply": "<a>"}]}`
	assert.Contains(t, b.edit(change), `{"error":"LOCKED`)
	assert.Equal(t, "$3\r\n<a>\r\n", n.ask("GETSET", "k\xff", "new"))
	assert.Equal(t, `{"unmet":1}`, b.unlocked().edit(change))
	assert.Equal(t, "$3\r\nnew\r\n", n.ask("GETSET", "k\xff", "<a>"))
	assert.Equal(t, `{}`, b.edit(change))
	assert.Equal(t, "$1\r\nb\r\n", n.ask("GET", "k\xff"))
	assert.Equal(t, `{"unmet":0}`, b.edit(change))

	assert.Contains(t, b.edit(`{"db": 2, "key": "k", "commands": [["LPUSH", {"bytes": "a/8="}, "v"]]}`), "WRONGTYPE")
	assert.Contains(t, b.edit(`{"key": "k", "commands": [["FLUSHALL"]]}`), "CONFIRM")
	status, _ := b.post("/api/edit", `{"key": "k"}`)
	assert.Equal(t, http.StatusBadRequest, status)
}

func TestAnEditHasTheRightsOfItsUser(t *testing.T) {
	n := startNode(t)
	n.ask("SADD", "s", "a")
	n.ask("ACL", "SETUSER", "plain", "on", ">secret", "~*", "+@read", "+@write")
	n.ask("ACL", "SETUSER", "adder", "on", ">secret", "~*", "+@all", "-srem")
	as := func(user string) *browser {
		b := startBrowser(t, n)
		b.change = func(r *http.Request) { r.SetBasicAuth(user, "secret") }
		return b
	}
	const rename = `{"key": "s", "commands": [["SADD", "s", "b"], ["SREM", "s", "a"]]}`
	assert.Regexp(t, "NOPERM.*watch", as("plain").edit(rename))
	assert.Regexp(t, "NOPERM.*srem", as("adder").edit(rename))
	assert.Equal(t, "*1\r\n$1\r\na\r\n", n.ask("SMEMBERS", "s"), "no half of an edit takes effect")
	assert.Equal(t, `{"unmet":0}`, as("plain").edit(`{"key": "s", "expect": [{"command": ["SCARD", "s"], "reply": 2}], "commands": [["DEL", "s"]]}`))
	assert.Equal(t, `{}`, as("plain").edit(`{"key": "s", "commands": [["SADD", "s", "b"]]}`), "one command needs no transaction")
	assert.Equal(t, ":2\r\n", n.ask("SCARD", "s"))
}

func TestAnEditNoticesWritesBetweenItsCheckAndItsChange(t *testing.T) {
	n := startNode(t)
	h := n.handler
	e := edit{Key: argument("h"), Commands: [][]argument{{argument("HSET"), argument("h"), argument("f"), argument("edited")}},
		Expect: []expectation{{[]argument{argument("HGET"), argument("h"), argument("f")}, []byte(`"old"`)}}}
	for name, tt := range map[string]struct {
		write []string
		times int
		want  editOutcome
		value string
	}{
		"deleted":       {[]string{"DEL", "h"}, 1, editOutcome{Unmet: new(0)}, "$-1\r\n"},
		"another field": {[]string{"HINCRBY", "h", "n", "1"}, editAttempts - 1, editOutcome{}, "$6\r\nedited\r\n"},
		"all the time":  {[]string{"HINCRBY", "h", "n", "1"}, editAttempts, editOutcome{Error: errKeyIsBusy}, "$3\r\nold\r\n"},
	} {
		n.ask("HSET", "h", "f", "old")
		v := newLocalClient(n.node, "127.0.0.1:5000", "", (*node.Client).Forward)
		v.unlockedSeconds = 1
		outcome := e.apply(func(command ...argument) any {
			if string(command[0]) == "MULTI" && tt.times > 0 {
				tt.times--
				n.ask(tt.write...)
			}
			return h.runOne(t.Context(), v, v, command, new(answerBytes))
		})
		v.close()
		assert.Equal(t, tt.want, outcome, name)
		assert.Equal(t, tt.value, n.ask("HGET", "h", "f"), name)
	}
}
