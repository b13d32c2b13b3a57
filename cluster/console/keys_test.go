package console

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node"
)

// answerTo returns the answer to a request that is valid.
func (b *browser) answerTo(path, body string) string {
	b.t.Helper()
	status, answer := b.post(path, body)
	require.Equal(b.t, http.StatusOK, status, answer)
	return answer
}

// as returns a browser of a new user with some ACL rules.
func (n *testNode) as(user, rules string) *browser {
	n.ask(append([]string{"ACL", "SETUSER", user, "on", ">secret"}, strings.Fields(rules)...)...)
	b := startBrowser(n.t, n)
	b.change = func(r *http.Request) { r.SetBasicAuth(user, "secret") }
	return b
}

func TestCopiesAndNewNamesReplaceNoKey(t *testing.T) {
	n := startNode(t)
	n.ask("SELECT", "2")
	n.ask("SET", "a", "1", "PXAT", "4000000000000")
	n.ask("SET", "taken", "2")
	b := startBrowser(t, n)
	const rename = `{"db": 2, "key": "a", "toDB": 2, "to": "b", "rename": true}`
	assert.Contains(t, b.answerTo("/api/copy", rename), "LOCKED")
	assert.Equal(t, "{}", b.unlocked().answerTo("/api/copy", rename))
	for body, want := range map[string]string{
		rename: "no such key",
		`{"db": 2, "key": "a", "toDB": 2, "to": "c"}`:                     "no such key",
		`{"db": 2, "key": "b", "toDB": 2, "to": "taken"}`:                 "exists already",
		`{"db": 2, "key": "b", "toDB": 2, "to": "taken", "rename": true}`: "exists already",
		`{"db": 2, "key": "b", "toDB": 3, "to": "c", "rename": true}`:     "keeps its database",
		`{"db": 2, "key": "b", "toDB": 99, "to": "c"}`:                    "out of range",
		`{"db": 2, "key": "b", "toDB": 3, "to": "b"}`:                     "{}",
	} {
		assert.Contains(t, b.answerTo("/api/copy", body), want, body)
	}
	assert.Contains(t, n.as("app", "~b +@all").answerTo("/api/copy", `{"db": 2, "key": "b", "toDB": 2, "to": "c"}`), "NOPERM")
	assert.Equal(t, "*4\r\n$-1\r\n$1\r\n1\r\n$-1\r\n$1\r\n2\r\n", n.ask("MGET", "a", "b", "c", "taken"))
	n.ask("SELECT", "3")
	assert.Equal(t, ":4000000000000\r\n", n.ask("PEXPIRETIME", "b"))
}

func TestDeletionsSayWhichKeysRemain(t *testing.T) {
	n := startNode(t)
	n.ask("SELECT", "2")
	n.ask("MSET", "app:1", "", "app:\xff", "", "other", "", "last", "")
	const all = `{"db": 2, "keys": ["app:1", "other", "app:gone", {"bytes": "YXBwOv8="}]}`
	assert.Regexp(t, `^{"deleted":0,"failed":4,"error":"LOCKED`, startBrowser(t, n).answerTo("/api/delete", all))
	assert.Regexp(t, `^{"deleted":2,"failed":1,"error":"NOPERM`, n.as("app", "~app:* +@all").answerTo("/api/delete", all))
	b := startBrowser(t, n).unlocked()
	assert.Equal(t, `{"deleted":1,"failed":0}`, b.answerTo("/api/delete", all))
	assert.Equal(t, "*1\r\n$4\r\nlast\r\n", n.ask("KEYS", "*"))
	assert.Contains(t, n.log.String(), `command="del app:1" keys=4`)
	for _, body := range []string{`{"keys": []}`, `{"keys": [` + strings.Repeat(`"k",`, 1000) + `"k"]}`} {
		status, _ := b.post("/api/delete", body)
		assert.Equal(t, http.StatusBadRequest, status)
	}
}

// Another slot needs DUMP and RESTORE. Here the runner answers as a sharded cluster does.
func TestARenameAcrossSlotsLosesNoWrite(t *testing.T) {
	n := startNode(t)
	for name, tt := range map[string]struct {
		rules, meanwhile, want, values string
	}{
		"alone":      {"", "", "^$", "$-1 $3 old"},
		"written":    {"", "SET a new", "has changed meanwhile", "$3 new $3 old"},
		"taken":      {"", "SET b own", "exists already", "$3 old $3 own"},
		"no DEL":     {"-del", "", "NOPERM.*del", "$3 old $-1"},
		"no MULTI":   {"-multi", "", "NOPERM.*multi", "$3 old $-1"},
		"no RESTORE": {"-@dangerous", "", "NOPERM.*another slot", "$3 old $-1"},
	} {
		n.ask("DEL", "b")
		n.ask("SET", "a", "old", "PXAT", "4000000000000")
		n.as("app", "~* +@all "+tt.rules)
		v := newLocalClient(n.node, "127.0.0.1:5000", "", (*node.Client).Forward)
		v.unlockedSeconds = 1
		require.NoError(t, succeed(t.Context(), v, "AUTH", "app", "secret"))
		k := keyCopy{Key: argument("a"), To: argument("b"), Rename: true}
		fault := k.apply(func(command ...argument) any {
			if string(command[0]) == "RENAMENX" {
				return failure("CROSSSLOT Keys in request don't hash to the same slot")
			}
			if string(command[0]) == "RESTORE" && tt.meanwhile != "" {
				n.ask(strings.Fields(tt.meanwhile)...)
			}
			return n.handler.runOne(t.Context(), v, v, command, new(dumpBytes))
		})
		v.close()
		assert.Regexp(t, tt.want, fault, name)
		assert.Equal(t, "*2 "+tt.values, strings.Join(strings.Fields(n.ask("MGET", "a", "b")), " "), name)
		if fault == "" {
			assert.Equal(t, ":4000000000000\r\n", n.ask("PEXPIRETIME", "b"))
		}
	}
}
