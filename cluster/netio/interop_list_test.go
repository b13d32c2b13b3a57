//go:build interop

package netio

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// TestCommandsAreThoseOfRedis compares COMMAND INFO of all commands and subcommands with that of redis-server. The list of commands names those that
// are missing.
func TestCommandsAreThoseOfRedis(t *testing.T) {
	rows := func(p *testClient) (commands int, all map[string]string) {
		v, _, err := resp.Decode([]byte(p.do("COMMAND")))
		require.NoError(t, err)
		all = map[string]string{}
		for _, row := range v.List {
			for _, row := range append(row.List[9].List, row) {
				name := string(row.List[0].Text)
				for _, column := range ownColumns(name) {
					row.List[column] = resp.Value{}
				}
				all[name] = fmt.Sprint(row.List[:9])
			}
		}
		return len(v.List), all
	}
	n, redis := rows(dial(t, "unix", startRedis(t)))
	_, ours := rows(startNode(t, "unix").dial())
	text, err := os.ReadFile("../../.docs/compatibility.md")
	require.NoError(t, err)
	_, missing, _ := strings.Cut(string(text), "- **Missing**")
	missing, _, _ = strings.Cut(missing, "\n- **")
	named := map[string]bool{}
	for _, name := range regexp.MustCompile("`[A-Z -]+\\*?`").FindAllString(missing, -1) {
		named[strings.ToLower(strings.ReplaceAll(strings.Trim(name, "`"), " ", "|"))] = true
	}
	have := n
	for name, row := range redis {
		command, _, sub := strings.Cut(name, "|")
		if got, ok := ours[name]; ok {
			assert.Equal(t, row, got, name)
			assert.False(t, named[name], "%s is not missing", name)
			continue
		}
		family := named[strings.ToLower(name[:1])+"*"] || named[strings.ToLower(name[:2])+"*"] // such as AR*
		assert.True(t, named[name] || named[command] || family, ".docs/compatibility.md does not say that %s is missing", name)
		if !sub {
			have--
		}
	}
	assert.Contains(t, missing, fmt.Sprintf("%d of the %d commands", have, n))
}

// ownColumns returns the columns of COMMAND INFO in which a command differs from Redis, because it behaves differently.
func ownColumns(name string) []int {
	const flags, categories, tips = 2, 6, 7
	switch name {
	case "subscribe", "psubscribe", "ssubscribe": // a full server accepts them
		return []int{flags}
	case "wait", "waitaof": // they wait for no key, and users with -@blocking may send WAIT
		return []int{flags, categories}
	case "hotkeys|get", "hotkeys|reset": // they also serve a list that needs no HOTKEYS START
		return []int{flags, categories, tips}
	case "acl|setuser", "acl|deluser": // one node changes the users of the whole cluster
		return []int{tips}
	case "cluster|count-failure-reports", "cluster|info", "cluster|keyslot", "cluster|links", "cluster|myid", "cluster|myshardid", "cluster|nodes",
		"cluster|replicas", "cluster|shards", "cluster|slaves", "cluster|slot-stats", "cluster|slots": // a server refuses them while it loads
		return []int{flags}
	}
	return nil
}
