package netio

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/cluster/session/auditlog"
)

var auditLine = regexp.MustCompile(`msg=audit action=\S+ outcome=(\S+ user=\S+) address=127\.0\.0\.1:\d+(.*)`)

// audited returns the lines of the audit log from their outcome on, without the address.
func (n *testNode) audited() (lines []string) {
	for _, found := range auditLine.FindAllStringSubmatch(n.log.String(), -1) {
		lines = append(lines, found[1]+regexp.MustCompile(`=\w{40}`).ReplaceAllString(found[2], ""))
	}
	return lines
}

func TestTheAuditLogHasEachCommandOnceWithItsOutcome(t *testing.T) {
	n := startNode(t, "tcp", "--rename-command", "swapdb", "s3cret")
	const flush, ann = "accepted user=default db=0 command=FLUSHALL", "AUTH ann s3cret;"
	for _, tt := range [][]string{
		{"SET a 1;GET a;CONFIG GET port;MULTI;FLUSHALL;DISCARD"},
		{"SET a 1;FLUSHALL;GET a;FLUSHALL", flush, flush},
		{"ACL SETUSER ann on >s3cret ~* +eval",
			`accepted user=default db=0 command="ACL SETUSER ann on (redacted) ~* +eval"`},
		{"FLUSHALL;" + ann + "FLUSHDB", flush, "refused user=ann db=0 command=FLUSHDB error=NOPERM"},
		{"PING;s3cret 0 99", `accepted user=default db=0 command="swapdb 0 99"`,
			`failed user=default db=0 command="swapdb 0 99" error=ERR`},
		{"MULTI;SELECT 2;FLUSHDB;CONFIG SET hz x;EXEC", "accepted user=default db=2 command=FLUSHDB",
			`accepted user=default db=2 command="CONFIG SET hz x"`,
			`failed user=default db=2 command="CONFIG SET hz x" error=ERR`},
		{"WATCH a;SET a 1;MULTI;FLUSHALL;EXEC", flush, "failed user=default db=0 command=FLUSHALL error=WATCH"},
		{`EVAL "redis.call('select',3) redis.call('flu'..'shdb')" 0;` + ann + `EVAL "redis.call('flushall')" 0`,
			"accepted user=default db=3 command=flushdb script", "refused user=ann db=0 command=flushall script"},
		{"FT.CREATE i SCHEMA f TAG;FLUSHALL", `accepted user=default db=0 command="FT.CREATE i SCHEMA f TAG"`, flush},
		{"FT.CREATE j SCHEMA f TAG;FT.ALTER j SCHEMA ADD g TAG;FT.ALIASADD a j;FT.ALIASUPDATE a j;FT.ALIASDEL a",
			`accepted user=default db=0 command="FT.CREATE j SCHEMA f TAG"`,
			`accepted user=default db=0 command="FT.ALTER j SCHEMA ADD g TAG"`,
			`accepted user=default db=0 command="FT.ALIASADD a j"`,
			`accepted user=default db=0 command="FT.ALIASUPDATE a j"`,
			`accepted user=default db=0 command="FT.ALIASDEL a"`},
		{`FT.DROPINDEX "a\nb" DD`, `accepted user=default db=0 command="FT.DROPINDEX \"a\\nb\" DD"`,
			`failed user=default db=0 command="FT.DROPINDEX \"a\\nb\" DD" error=Unknown`},
		{"ACL LOG;ACL LOG 1;MULTI;ACL LOG;EXEC;ACL LOG RESET", `accepted user=default db=0 command="ACL LOG RESET"`},
		{"CONFIG SET requirepass s3cret", `accepted user=default db=0 command="CONFIG SET requirepass (redacted)"`},
		{"SHUTDOWN", `refused user="" db=0 command=SHUTDOWN error=NOAUTH`},
	} {
		before, c := len(n.audited()), n.dial()
		c.send(strings.ReplaceAll(tt[0]+";QUIT;", ";", "\r\n"))
		c.rest()
		assert.Equal(t, strings.Join(tt[1:], "\n"), strings.Join(n.audited()[before:], "\n"), tt[0])
	}
	assert.NotContains(t, n.log.String(), "s3cret")
}

func TestTheAuditLogHasAFlushInAScriptOfAnUnrestrictedUser(t *testing.T) {
	n := startNode(t, "tcp")
	n.ask("EVAL", "redis.call(ARGV[1])", "0", "flushall")
	assert.Equal(t, []string{"accepted user=default db=0 command=flushall script"}, n.audited())
}

func TestTheAuditLogHasBackupsAndRestores(t *testing.T) {
	n := startNode(t, "tcp", "--dir", t.TempDir())
	web := startHTTP(t, n)
	web.get("/api/backup")
	web.put("/api/restore?password=s3cret", "")
	web.put("/api/restore?replace", "damaged")
	assert.Equal(t, []string{
		`accepted user=default db=0 command="GET /api/backup"`,
		`refused user=default db=0 command="PUT /api/restore" error=400`,
		`accepted user=default db=0 command="PUT /api/restore?replace"`,
		`failed user=default db=0 command="PUT /api/restore?replace" error=409`,
	}, n.audited())
}

// unaudited are the commands for administrators that only read, or change at most one key, client or statistic.
var unaudited = strings.Fields(`
	acl|dryrun acl|getuser acl|list acl|users bgrewriteaof bgsave save lastsave role replconf module|list
	client|list client|no-evict client|unblock cluster|bumpepoch cluster|count-failure-reports cluster|moves
	cluster|replicas cluster|saveconfig cluster|set-config-epoch cluster|slaves commandlog|get commandlog|len config|get
	hotkeys|start hotkeys|stop import|status latency|doctor latency|graph latency|histogram latency|history latency|latest
	origin|list origin|refused origin|sql origin|unsent origin|wait pfdebug pfselftest restore-parts slowlog|get
	slowlog|len`)

func TestEachCommandForAdministratorsIsAuditedOrExempt(t *testing.T) {
	table := startNode(t, "tcp").node.Commands()
	for id, audited := range auditlog.Audited(table) {
		cmd := table.All()[id]
		if cmd.Flags&cache.Admin != 0 && cmd.Sub == nil {
			assert.NotEqual(t, audited, slices.Contains(unaudited, cmd.Name), cmd.Name)
		}
		assert.False(t, audited && cmd.Scope == cache.ScopeKeys, "sessions do not look for %s", cmd.Name)
	}
}

func TestTheSlowLogHasNoSecretOfARefusedSetting(t *testing.T) {
	c := startNode(t, "tcp", "--slowlog-log-slower-than", "0").dial()
	c.send("CONFIG SET user >s3cret backup-to s3://key:s3cret@b\r\nSLOWLOG GET\r\nQUIT\r\n")
	replies := c.rest()
	assert.Contains(t, replies, "(redacted)")
	assert.NotContains(t, replies, "s3cret")
}
