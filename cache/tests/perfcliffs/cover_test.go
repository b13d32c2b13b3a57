package perfcliffs

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cache"
	"duva/cluster/node"
	"duva/config"
)

// serverCommands returns the whole table of a server.
func serverCommands(t *testing.T) []*cache.Command {
	cfg, err := config.Load(nil, nil, nil)
	require.NoError(t, err)
	sys := actor.New(actor.Options{})
	defer sys.Stop()
	return node.New(sys, cfg, node.Ports{}).Commands().All()
}

func TestEachCommandHasAWorkingRowOrAnExcuse(t *testing.T) {
	covered := map[string]bool{}
	for _, shape := range shapes {
		s := newServer(t, shape.small(), cache.CompressNone)
		for _, row := range slices.Concat(anyRows.direct, shape.rows.scans, shape.rows.direct) {
			calls := s.draw(row)
			s.run(calls)
			for _, c := range calls {
				covered[c.Cmd.Name] = true
			}
		}
	}
	var uncovered, excused []string
	for _, cmd := range serverCommands(t) {
		usesValues := cmd.HasKeys() || cmd.Walk != nil || cmd.Run != nil && cmd.Handler == nil
		if usesValues && !covered[cmd.Name] && !strings.HasSuffix(cmd.Name, "|help") {
			uncovered = append(uncovered, cmd.Name)
		}
	}
	for _, names := range excuses {
		excused = append(excused, strings.Fields(names)...)
	}
	assert.ElementsMatch(t, uncovered, excused, "each command needs either a row or an excuse in rows_test.go")
}
