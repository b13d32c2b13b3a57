package netio

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node"
	"duva/config"
)

func TestRenamedCommandsHaveOnlyTheirNewNames(t *testing.T) {
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network, "--rename-command", "FLUSHALL", "", "--rename-command", "incr", "Bump",
			"--rename-command", "CONFIG", "tune", "--rename-command", "MIGRATE", "", "--rename-command", "RESTORE", "")
		for _, step := range [][2]string{
			{"BUMP k", ":1"}, {"INCR k", "unknown command 'INCR'"}, {"flushall", "unknown command"},
			{"CONFIG GET hz", "unknown command"}, {"tune GET hz", "*2"},
			{"MULTI", "OK"}, {"bump k", "QUEUED"}, {"EXEC", ":2"},
			{"MULTI", "OK"}, {"FLUSHALL", "unknown command"}, {"EXEC", "EXECABORT"},
			{"EVAL redis.call('flush'..'all') 0", "no permissions"},
			{"ACL SETUSER default -@all (~* +@all)", "OK"}, {"EVAL redis.call('incr','k') 0", "no permissions"},
			{"EVAL return(redis.call('get','k')) 0", bulk("2")},
			{"IMPORT FROM 127.0.0.1 0", "NOPERM"},
		} {
			assert.Contains(t, n.ask(strings.Fields(step[0])...), step[1], step[0])
		}
		assert.Equal(t, "incr k", n.node.Changes(bytes.Fields([]byte("bump k"))), "a read-only console refuses it")
	})
}

func TestAWrongRenameEndsTheStart(t *testing.T) {
	for want, line := range map[string]config.Rename{
		"no such command": {From: "FLUSHAL"}, "another command": {From: "KEYS", To: "get"},
	} {
		_, err := node.LoadUsers(&config.Config{Renames: []config.Rename{line}}, nil)
		assert.ErrorContains(t, err, want)
	}
}
