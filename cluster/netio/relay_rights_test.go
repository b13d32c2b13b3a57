package netio

import (
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
)

// The HTTP API reaches another node through a relayed connection, on which it sends RESET and logs its user in.
func TestAScriptOfAUserAtAnotherNodeHasOnlyItsRights(t *testing.T) {
	n := startNode(t, "tcp")
	n.ask("ACL", "SETUSER", "app", "on", ">p", "~app:*", "+eval", "+set")
	nc := must(n.server.dialSelf())
	defer nc.Close()
	must(io.WriteString(nc, request("RESET")+request("AUTH", "app", "p")+
		request("EVAL", "return redis.call('SET', 'other', 1)", "0")+request("QUIT")))
	assert.Contains(t, string(must(io.ReadAll(nc))), "No permissions to access a key")
	assert.Equal(t, ":0\r\n", n.ask("DBSIZE"))
}
