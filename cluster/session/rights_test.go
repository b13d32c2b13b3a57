package session

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/acl"
	"duva/resp"
)

// set changes a user as ACL SETUSER does.
func (w *world) set(t *testing.T, user, rules string) {
	t.Helper()
	require.NoError(t, w.shared.UpdateUsers(func(users *acl.Users) (*acl.Users, error) { return users.Set(user, strings.Fields(rules)...) }))
}

// as connects a client as a user who accepts any password.
func (w *world) as(user string) *client {
	c := w.connect()
	c.do(lines("AUTH " + user + " x"))
	return c
}

const (
	noCommand = "-NOPERM this user has no permissions to run the '%s' command\r\n"
	noKey     = "-NOPERM this user has no permissions to access one of the keys used as arguments\r\n"
)

func TestUsersRunOnlyWhatTheyMay(t *testing.T) {
	w := newWorld()
	w.set(t, "u", "on nopass ~k* +@all -del -config|get")
	c := w.as("u")
	for _, tt := range [][2]string{
		{"foo", "-ERR unknown command 'foo'\r\n"},
		{"DEL", "-ERR wrong number of arguments for 'del' command\r\n"},
		{"DEL x", strings.Replace(noCommand, "%s", "del", 1)},
		{"SET x v", noKey},
		{"SET k v", "+OK\r\n"},
		{"MGET k k2 x", noKey},
		{"CONFIG GET dir", strings.Replace(noCommand, "%s", "config|get", 1)},
		{"KEYS *", "*1\r\n$1\r\nk\r\n"},
		{"RESET", "+RESET\r\n"},
		{"DEL k", ":1\r\n"},
	} {
		assert.Equal(t, tt[1], c.do(lines(tt[0])), tt[0])
	}
	assert.Equal(t, []acl.Denial{
		{Reason: acl.Command, Object: "del", User: "u"}, {Reason: acl.Key, Object: "x", User: "u"},
		{Reason: acl.Key, Object: "x", User: "u"}, {Reason: acl.Command, Object: "config|get", User: "u"},
	}, c.TakeDenials())
	assert.Empty(t, c.TakeDenials())
}

func TestRefusedCommandsKeepTheirPlaceInAPipeline(t *testing.T) {
	w := newWorld()
	w.set(t, "u", "on nopass ~k* +set +get")
	assert.Equal(t, "+OK\r\n"+noKey+"$1\r\nv\r\n"+noKey, w.as("u").do(lines("SET k v / GET x / GET k / SET x v")))
}

func TestRightsCountFromTheNextRoundOn(t *testing.T) {
	w := newWorld()
	w.set(t, "u", "on nopass ~* &* +@all")
	c := w.as("u")
	assert.Equal(t, "$-1\r\n", c.do(lines("GET k")))
	w.set(t, "u", "-get")
	assert.Equal(t, strings.Replace(noCommand, "%s", "get", 1), c.do(lines("GET k")))
	w.set(t, "u", "+get off resetpass >new")
	assert.Equal(t, "$-1\r\n", c.do(lines("GET k")), "as in Redis, a client stays logged in")
	assert.Equal(t, "-"+errWrongPass+"\r\n", w.connect().do(lines("AUTH u new")), "the user is off")
}

func TestTheClientsOfADeletedUserAreDisconnected(t *testing.T) {
	w := newWorld()
	w.set(t, "u", "on nopass ~* &* +@all")
	c := w.as("u")
	require.NoError(t, w.shared.UpdateUsers(func(users *acl.Users) (*acl.Users, error) {
		next, _, err := users.Delete("u")
		return next, err
	}))
	w.set(t, "u", "on nopass ~* &* +@all") // another user with the same name
	assert.Empty(t, c.do(lines("GET k")))
	assert.True(t, c.Closing())
}

func TestATransactionIsCheckedAgain(t *testing.T) {
	w := newWorld()
	w.set(t, "u", "on nopass ~* &* +@all")
	for _, tt := range []struct{ queue, rules, want string }{
		{"SET k v / GET k", "-get", "*2\r\n+OK\r\n-" + errChanged + "no permission to execute the command or subcommand\r\n"},
		{"GET k / GET x / PING", "resetkeys ~k", "*3\r\n$1\r\nv\r\n-" + errChanged + "no permission to touch the specified keys\r\n+PONG\r\n"},
		{"PING / CONFIG GET dir", "-ping -config", "*2\r\n-" + errChanged + "no permission to execute the command or subcommand\r\n-" + errChanged + "no permission to execute the command or subcommand\r\n"},
		{"SELECT 1 / GET k", "-select", "*2\r\n-" + errChanged + "no permission to execute the command or subcommand\r\n$1\r\nv\r\n"},
		{"GET k", "-exec", "-" + errDiscarded + "NOPERM this user has no permissions to run the 'exec' command\r\n"},
	} {
		c := w.as("u")
		c.do(lines("MULTI / " + tt.queue))
		w.set(t, "u", tt.rules)
		assert.Equal(t, tt.want, c.do(lines("EXEC")), "%s; %s", tt.queue, tt.rules)
		for _, d := range c.TakeDenials() {
			assert.True(t, d.Queued)
		}
		w.set(t, "u", "allkeys +@all")
	}
	c := w.as("u")
	w.set(t, "u", "-get")
	assert.Equal(t, "+OK\r\n"+strings.Replace(noCommand, "%s", "get", 1)+"-"+errAborted+"\r\n", c.do(lines("MULTI / GET k / EXEC")))
}

// TestABatchIsCheckedAgainBeforeItContinues stops a batch before its first command, as a pause does.
func TestABatchIsCheckedAgainBeforeItContinues(t *testing.T) {
	w := newWorld()
	w.set(t, "u", "on nopass ~* &* +@all")
	for _, in := range []string{"SET k v / GET k / SET k w / PING", "MULTI / SET k v / GET k / SET k w / PING / EXEC"} {
		c := w.as("u")
		n := copy(c.Buffer(), lines(in))
		c.Filled(n)
		kind := c.Next(w.round, micros, 1)
		w.set(t, "u", "-get")
		c.RecheckBatch(w.round, 0)
		w.space.Run(w.round.Batch(0))
		if kind == Exec {
			assert.False(t, c.StepExec(w.round))
		}
		var out resp.Reply
		assert.False(t, w.round.Emit(&out))
		w.round.Reset()
		got := string(out.AppendTo(nil))
		assert.Regexp(t, `\+OK\r\n-NOPERM [^\r]*\r\n\+OK\r\n\+PONG\r\n$`, got, in)
		assert.Equal(t, 1, strings.Count(got, "NOPERM"))
		w.set(t, "u", "+get")
	}
}

// A command that a user may not run needs a round of its own, and so does the first one after a change of the users.
func TestSharedRoundsHaveNoRefusedCommands(t *testing.T) {
	w := newWorld()
	w.set(t, "u", "on nopass ~k* +get")
	c, one := w.as("u"), new(Single)
	assert.True(t, c.Aim(one, []byte(request("GET", "k"))))
	assert.False(t, c.Aim(one, []byte(request("GET", "x"))))
	assert.False(t, c.Aim(one, []byte(request("STRLEN", "k"))))
	w.set(t, "u", "-get")
	assert.False(t, c.Aim(one, []byte(request("GET", "k"))))
}

func TestAnotherNodeMayDoEverything(t *testing.T) {
	w := newWorld()
	w.set(t, "default", "-@all resetkeys")
	c := w.connect()
	assert.Equal(t, strings.Replace(noCommand, "%s", "get", 1), c.do(lines("GET k")))
	c.Relay()
	assert.Equal(t, "$-1\r\n", c.do(lines("GET k")))
}
