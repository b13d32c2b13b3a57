package node

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/config"
)

// Clients read INFO into a map, so a second field with the same name hides the first.
func TestInfoHasEachFieldOnce(t *testing.T) {
	cfg, err := config.Load([]string{"--shards", "1"}, nil, nil)
	require.NoError(t, err)
	sys := actor.New(actor.Options{})
	defer sys.Stop()
	n := New(sys, cfg, Ports{})
	var text string
	require.True(t, n.holdAllAndWait(func() { text = n.nodeActor.info([]string{"all"}) }))
	seen := map[string]bool{}
	for line := range strings.Lines(text) {
		if name, _, ok := strings.Cut(line, ":"); ok && name != "module" { // Redis has such a line for each module, and clients expect that
			assert.False(t, seen[name], "%s is there twice", name)
			seen[name] = true
		}
	}
}
