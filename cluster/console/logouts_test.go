package console

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// balanced is a set of handlers with the same secret and a clock that the test sets. They share one node.
type balanced struct {
	*testNode
	time     time.Time
	handlers [3]*Handler
	cutOff   bool // the handlers cannot reach each other
}

func startBalanced(t *testing.T) *balanced {
	c := &balanced{testNode: startNode(t, "--requirepass", "right"), time: time.Unix(2e9, 0)}
	for i := range c.handlers {
		c.restart(i)
	}
	return c
}

func (c *balanced) restart(i int) {
	c.handlers[i] = New(c.node, c, []byte("the secret of the cluster"), slog.New(slog.DiscardHandler))
	c.handlers[i].now = func() time.Time { return c.time }
}

func (c *balanced) HasPeers() bool { return true }

func (c *balanced) AskForLogouts(_ context.Context, request []byte) (answers [][]byte) {
	if c.cutOff {
		return nil
	}
	for _, h := range c.handlers {
		var answer bytes.Buffer
		require.NoError(c.t, h.AnswerLogouts(request, &answer))
		answers = append(answers, answer.Bytes())
	}
	return answers
}

func (c *balanced) logIn() *browser {
	b := &browser{t: c.t, handler: c.handlers[0]}
	status, answer := b.post("/api/login", `{"password": "right"}`)
	require.Equal(c.t, http.StatusNoContent, status, answer)
	return b
}

// logOut logs out on the first node. The browser keeps its cookie, since b is a copy.
func (c *balanced) logOut(b browser) {
	b.handler = c.handlers[0]
	b.post("/api/logout", "")
}

// admitting returns how many nodes accept the browser's cookie.
func (c *balanced) admitting(b browser) (count int) {
	for _, b.handler = range c.handlers {
		if status, _ := b.post("/api/run", `{"commands": [["PING"]]}`); status == http.StatusOK {
			count++
		}
	}
	return count
}

func TestALoginExpiresAfter12Hours(t *testing.T) {
	c := startBalanced(t)
	b := c.logIn()
	assert.Equal(t, 12*3600, b.cookie.MaxAge)
	c.time = c.time.Add(12*time.Hour - time.Second)
	assert.Equal(t, 3, c.admitting(*b.unlocked()))
	c.time = c.time.Add(time.Second)
	assert.Zero(t, c.admitting(*b), "an unlock does not extend the login")
}

func TestTheLockReturnsAfter10Minutes(t *testing.T) {
	c := startBalanced(t)
	b := c.logIn().unlocked()
	b.handler = c.handlers[1]
	c.time = c.time.Add(10*time.Minute - time.Second)
	assert.Equal(t, []string{`"OK"`}, b.run(`["SET", "k", "early"]`))
	c.time = c.time.Add(time.Second)
	assert.Contains(t, b.run(`["SET", "k", "late"]`)[0], "LOCKED")
	assert.Equal(t, []string{`"early"`}, b.run(`["GET", "k"]`))
}

func TestALogoutHoldsOnEveryNode(t *testing.T) {
	c := startBalanced(t)
	b, other := c.logIn(), c.logIn()
	earlier := *b
	require.Equal(t, 3, c.admitting(*b.unlocked()))
	c.logOut(*b)
	assert.Zero(t, c.admitting(*b))
	assert.Zero(t, c.admitting(earlier), "the cookie from before the unlock")
	earlier.post("/api/lock", "")
	assert.Zero(t, c.admitting(earlier), "a lock does not renew the cookie")

	for i := range c.handlers {
		c.restart(i)
		c.handlers[i].RecallLogouts()
	}
	assert.Zero(t, c.admitting(*b), "after a rolling restart")
	assert.Equal(t, 3, c.admitting(*other), "the same user's login of the same second")

	c.cutOff = true
	c.logOut(*other)
	assert.Equal(t, 2, c.admitting(*other))
	c.cutOff, c.time = false, c.time.Add(exchangePeriod)
	assert.Zero(t, c.admitting(*other), "after a partition")
}

func TestAFullListUndoesNoLogout(t *testing.T) {
	var many, list, other logoutList
	for i := range int64(2 * maxLogouts) {
		many.Logins = append(many.Logins, login{Until: 100 + i, ID: 1})
	}
	list.merge(many, 0)
	other.merge(list, 0)
	assert.Len(t, list.Logins, maxLogouts)
	for _, l := range many.Logins {
		require.True(t, list.has(l) && other.has(l), l)
	}
	assert.False(t, list.has(login{Until: 100 + maxLogouts, ID: 2}))
	list.merge(logoutList{}, 100+2*maxLogouts)
	assert.Empty(t, list.Logins, "expired logins need no entry")
}
