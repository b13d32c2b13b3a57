package admincli

import (
	"io"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// commandsOf runs PING with the given flags, and returns the commands that reach the server. In the flags, PORT stands
// for the server's port.
func commandsOf(t *testing.T, env string, flags []string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	received := make(chan string)
	go func() {
		var commands []string
		defer func() { received <- strings.Join(commands, " ") }()
		nc, err := l.Accept()
		if err != nil {
			return
		}
		defer nc.Close()
		for conn := redisConn(nc); err == nil; _, err = io.WriteString(nc, "+OK\r\n") {
			var command resp.Value
			if command, err = conn.Reply(); err != nil {
				return
			}
			var words []string
			for _, word := range command.List {
				words = append(words, string(word.Text))
			}
			commands = append(commands, strings.Join(words, ","))
		}
	}()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	args := []string{"-p", port}
	for _, word := range flags {
		args = append(args, strings.ReplaceAll(word, "PORT", port))
	}
	assert.NoError(t, CLI(append(args, "PING"), strings.Fields(env), io.Discard, io.Discard), flags)
	l.Close()
	return <-received
}

// The expected commands are those that redis-cli 8.8 sends.
func TestCLIReadsItsArgumentsAsRedisCLIDoes(t *testing.T) {
	for _, tt := range []struct{ env, flags, want string }{
		{"", "--user|u|--pass|", "AUTH,u, PING"},
		{"", "--user|u", "PING"},
		{"", "-a|", "AUTH, PING"},
		{"REDISCLI_AUTH=", "--user|u", "AUTH,u, PING"},
		{"REDISCLI_AUTH=e", "--user|u|-a|", "AUTH,u, PING"},
		{"REDISCLI_AUTH=e", "-u|redis://u:@127.0.0.1", "AUTH,u, PING"},
		{"REDISCLI_AUTH=e", "--user|u|-u|redis://@127.0.0.1", "AUTH,u, PING"},
		{"", "--user|u|-u|redis://p@127.0.0.1", "AUTH,u,p PING"},
		{"", "-u|redis://u:a/b?c#d e+[]:@127.0.0.1:PORT/2", "AUTH,u,a/b?c#d e+[]: SELECT,2 PING"},
		{"", "-u|REDIS://u:%2f@127.0.0.1:0PORT/010", "AUTH,u,/ SELECT,10 PING"},
		{"", "-u|redis://127.0.0.1/2\r", "SELECT,2 PING"},
		{"", "-n|2|-u|redis://127.0.0.1/", "SELECT,2 PING"},
		{"", "-p|0PORT|-n|010", "SELECT,10 PING"},
		{"", "-p| PORT/tcp|-n|08", "SELECT,8 PING"},
		{"", "-n|1_0", "SELECT,1 PING"},
		{"", "-n|0x10", "PING"},
		{"", "-n|", "PING"},
	} {
		assert.Equal(t, tt.want, commandsOf(t, tt.env, strings.Split(tt.flags, "|")), tt.flags)
	}
}

func TestThePasswordInAURLMayContainAnAtSign(t *testing.T) {
	c, err := parseCLI([]string{"-u", "rediss://u:a@b@cache?cacert=c@d", "PING"}, nil)
	require.NoError(t, err)
	assert.Equal(t, []string{"a@b", "cache", "c@d"}, []string{c.password, c.host, c.files.TLSCACertFile})
}
