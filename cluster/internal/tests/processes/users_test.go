//go:build processes

package processes

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// An application has a user of its own on three servers. The servers know it after a crash, too.
func TestProcessesShareTheirUsers(t *testing.T) { // cluster:A1
	s := startServers(t, 3)
	s.order(s.addresses[1], "ACL", "SETUSER", "app", "on", ">s3cret", "~*app", "+@all", "-@dangerous")
	login := func(c *client) {
		for _, server := range s.addresses {
			s.await(func() bool {
				v, _, err := c.ask(server, "AUTH", "app", "s3cret")
				return err == nil && string(v.Text) == "OK"
			}, "%s does not know the user", server)
		}
	}
	app := newClient(s, 0)
	defer app.close()
	login(app)
	for tag := range tags {
		v, end := app.do(tag, "SET", key(tag, "app"), strconv.Itoa(tag))
		require.Equal(t, done, end, "%s", v.Text)
	}
	for i, server := range s.addresses {
		require.Contains(t, app.text(server, "GET", "other"), "NOPERM")
		require.Contains(t, app.text(server, "FLUSHALL"), "NOPERM")
		s.kill(i)
		s.start(i)
		s.awaitReady(i)
		again := newClient(s, i)
		login(again)
		require.Equal(t, "app", again.text(server, "ACL", "WHOAMI"))
		again.close()
	}
}
