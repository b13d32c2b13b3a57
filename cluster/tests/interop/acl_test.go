//go:build interop

package interop

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// TestUsersAreThoseOfRedis has the same conversation with both servers. Each line begins with the number of the connection.
func TestUsersAreThoseOfRedis(t *testing.T) {
	const conversation = `
		0 ACL SETUSER s on >p ~k* &c* +@all -flushall -config|set
		1 AUTH s p
		1 ACL WHOAMI
		1 GET a
		1 GET k
		1 MSET k 1 a 2
		1 FLUSHALL
		1 CONFIG SET a b
		1 CONFIG
		1 PUBLISH c x
		1 PUBLISH d x
		1 SUBSCRIBE d
		1 PSUBSCRIBE c*
		1 PUNSUBSCRIBE
		1 AUTH s q
		1 AUTH nobody q
		1 HELLO 2 AUTH s q
		1 FLUSHALL
		0 ACL LOG
		0 ACL LOG 1
		0 ACL LOG -1
		0 ACL LOG x
		0 ACL LOG 1 2
		0 ACL LOG RESET
		0 ACL LOG
		0 CONFIG SET acllog-max-len 1
		1 FLUSHALL
		1 GET a
		0 ACL LOG
		0 ACL GETUSER default
		0 ACL GETUSER nobody
		0 ACL CAT x
		0 ACL CAT a b
		0 ACL foo
		0 ACL
		0 ACL GENPASS 0
		0 ACL GENPASS 4097
		0 ACL GENPASS x
		0 ACL GENPASS 1 2
		0 ACL DRYRUN s GET k
		0 ACL DRYRUN s GET a
		0 ACL DRYRUN s GET
		0 ACL DRYRUN s config|set a b
		0 ACL DRYRUN s CONFIG SET a b
		0 ACL DRYRUN s CONFIG foo
		0 ACL DRYRUN s CONFIG
		0 ACL DRYRUN s PUBLISH d x
		0 ACL DRYRUN s foo
		0 ACL DRYRUN nobody GET k
		0 ACL DELUSER default
		0 ACL DELUSER nobody
		0 ACL SETUSER s +foo
		0 ACL SETUSER s -@foo
		0 ACL SETUSER s (+get
		0 ACL SETUSER s <q
		0 ACL SETUSER s !q
		0 ACL SETUSER s ~* ~a
		0 ACL SETUSER s on x
		0 ACL DELUSER s nobody
		0 ACL SETUSER s on nopass +@all -@dangerous allkeys allchannels (+get ~a) (+set %W~b)
		0 ACL GETUSER s
		0 ACL LIST
		0 ACL USERS
		5 AUTH s x
		5 KEYS *
		0 CLIENT KILL USER nobody
		0 CLIENT KILL USER s
		2 AUTH s x
		2 MULTI
		2 SET k v
		2 GET k
		2 PUBLISH c x
		0 ACL SETUSER s -get clearselectors resetchannels
		2 EXEC
		2 MULTI
		2 SET k v
		0 ACL SETUSER s -set
		2 EXEC
		2 MULTI
		2 GET k
		2 EXEC
		0 ACL SETUSER s -exec
		2 MULTI
		2 PING
		2 EXEC
		2 DISCARD
		2 RESET
		2 ACL WHOAMI
		0 ACL SETUSER default >p
		3 PING
		4 PING
		4 AUTH p
		4 PING
		0 CONFIG SET requirepass q
		4 AUTH p
		4 AUTH q
		0 ACL SETUSER default off
		4 PING
		4 AUTH q
		0 ACL SETUSER default on -@all +acl
		4 PING
		4 RESET
		4 PING
		4 AUTH q
		4 PING`
	// The replies are compared without clients and times, and without the flag sanitize-payload: Duva checks every payload.
	ignored := regexp.MustCompile(`"id=[^"]*"|"age-seconds" "[\d.]+"|"timestamp-[a-z-]+" :\d+| "?sanitize-payload"?|"(User s|This user) has`)
	redis := startRedis(t)
	n := startNode(t, "tcp")
	var replies [2][]string
	for i, dial := range []func() *testClient{func() *testClient { return dial(t, "unix", redis) }, n.dial} {
		clients := map[string]*testClient{}
		for _, early := range []string{"0", "1", "2", "3"} { // connected before the default user gets a password
			clients[early] = dial()
			clients[early].do("PING")
		}
		for line := range strings.Lines(conversation) {
			words := strings.Fields(line)
			if len(words) == 0 {
				continue
			}
			if clients[words[0]] == nil {
				clients[words[0]] = dial()
			}
			reply := olderRefusals(decoded(clients[words[0]].do(words[1:]...)).String())
			replies[i] = append(replies[i], strings.Join(words, " ")+" -> "+ignored.ReplaceAllString(reply, ""))
		}
	}
	for i, want := range replies[0] {
		assert.Equal(t, want, replies[1][i])
	}
}
