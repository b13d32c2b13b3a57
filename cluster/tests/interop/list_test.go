//go:build interop

package interop

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// missingCommands are the commands and subcommands of Redis that the server lacks.
// .docs/compatibility.md gives the reasons.
var missingCommands = []string{"migrate", "restore-asking", "trimslots", "cluster|migration", "cluster|syncslots",
	"module|load", "module|loadex", "module|unload", "script|debug"}

// TestCommandsAreThoseOfRedis compares COMMAND INFO of all commands and subcommands with that of redis-server.
func TestCommandsAreThoseOfRedis(t *testing.T) {
	rows := func(p *testClient) (all map[string]string) {
		v, _, err := resp.Decode([]byte(p.do("COMMAND")))
		require.NoError(t, err)
		all = map[string]string{}
		for _, row := range v.List {
			for _, row := range append(row.List[9].List, row) {
				row.List[0].Text = bytes.ToLower(row.List[0].Text) // Redis names the commands of vector sets in uppercase
				name := string(row.List[0].Text)
				for _, column := range ownColumns(name) {
					row.List[column] = resp.Value{}
				}
				all[name] = fmt.Sprint(row.List[:9])
			}
		}
		return all
	}
	redis := rows(dial(t, "unix", startRedis(t)))
	ours := rows(startNode(t, "unix").dial())
	for name, row := range redis {
		missing := slices.Contains(missingCommands, name)
		if got, ok := ours[name]; assert.Equal(t, !missing, ok, "whether the server has %s", name) && ok {
			assert.Equal(t, row, got, name)
		}
	}
}

// ownColumns returns the columns of COMMAND INFO in which a command differs from Redis, because it behaves differently.
func ownColumns(name string) []int {
	const arity, flags, categories, tips, keySpecs = 1, 2, 6, 7, 8
	if name[0] == 'v' { // Redis gives the commands of vector sets no category, and says that even the reads write
		return []int{flags, categories, tips, keySpecs}
	}
	switch name {
	case "subscribe", "psubscribe", "ssubscribe": // a full server accepts them
		return []int{flags}
	case "wait", "waitaof": // they wait for no key, and users with -@blocking may send WAIT
		return []int{flags, categories}
	case "hotkeys|get", "hotkeys|reset": // they also serve a list that needs no HOTKEYS START
		return []int{arity, flags, categories, tips}
	case "acl|setuser", "acl|deluser": // one node changes the users of the whole cluster
		return []int{tips}
	case "cluster|count-failure-reports", "cluster|info", "cluster|keyslot", "cluster|links", "cluster|myid", "cluster|myshardid", "cluster|nodes",
		"cluster|replicas", "cluster|shards", "cluster|slaves", "cluster|slot-stats", "cluster|slots": // a server refuses them while it loads
		return []int{flags}
	}
	return nil
}
