package netio

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCLITakesTheFlagsOfRedisCLI(t *testing.T) {
	n := startNode(t, "tcp", "--requirepass", "p")
	port := healthSettings(t, n.addr).Port
	for _, tt := range []struct{ env, line, out, fault string }{
		{line: "-a p ping", out: "PONG\n"},
		{line: "--no-auth-warning --pass p --raw incrby n -1", out: "-1\n"},
		{env: "REDISCLI_AUTH=p", line: "get n", out: "-1\n"},
		{env: "VALKEYCLI_AUTH=p REDISCLI_AUTH=q", line: "-n 1 exists n", out: "0\n"},
		{env: "REDISCLI_AUTH=q", line: "-a p acl setuser ann on >a +@all", out: "OK\n"},
		{line: "--user ann -a a acl whoami", out: "ann\n"},
		{line: "-p 1 -u redis://:p@" + n.addr.String() + " get n", out: "-1\n"},
		{line: "-u redis://p@" + n.addr.String() + "/1 exists n", out: "0\n"},
		{line: "-u valkey://%61nn:%61@" + n.addr.String() + "/ acl whoami", out: "ann\n"},
		{env: "REDISCLI_AUTH=p", line: "-u redis://" + n.addr.String() + " ping", out: "PONG\n"},
		{line: "-u redis://:q@" + n.addr.String() + " -a p ping", out: "PONG\n"},
		{line: "-u rediss://:p@" + n.addr.String() + " --cacert " + t.TempDir() + "/none ping", fault: "/none"},
		{line: "-u http://:s3cret@127.0.0.1 ping", fault: "invalid URL after -u"},
		{line: "-u redis://:s3cret%@127.0.0.1 ping", fault: "invalid URL after -u"},
		{line: "-u redis://:s3cret@127.0.0.1/db ping", fault: "invalid URL after -u"},
		{line: "ping", out: "NOAUTH Authentication required.\n"},
		{line: "-e ping", fault: "NOAUTH"},
		{line: "-e -a q ping", fault: "NOAUTH",
			out: "AUTH failed: WRONGPASS invalid username-password pair or user is disabled.\n"},
		{line: "-a p -n 99 flushdb", fault: "SELECT 99: ERR"},
		{line: "-a p dbsize", out: "1\n"},
		{line: "-a p", fault: "the command is missing"},
		{line: "-a p MONITOR", fault: "MONITOR has many replies"},
		{line: "--scan", fault: "its flags are -a -c --cacert"},
		{line: "-p six ping", fault: `invalid value "six"`},
		{line: "-s " + t.TempDir() + "/none ping", fault: "dial unix"},
	} {
		var out strings.Builder
		args := strings.Fields(fmt.Sprintf("-h 127.0.0.1 -p %d %s", port, tt.line))
		err := CLI(args, strings.Fields(tt.env), &out, &out)
		if tt.fault == "" {
			require.NoError(t, err, tt.line)
		} else {
			assert.ErrorContains(t, err, tt.fault, tt.line)
			assert.NotContains(t, fmt.Sprint(err), "s3cret", tt.line)
		}
		assert.Equal(t, tt.out, out.String(), tt.line)
	}
}
