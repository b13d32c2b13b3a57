package node_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
	"duva/persist/vfs"
)

func TestConfigRewriteFailsIfAUserOfAnIncludedFileHasChanged(t *testing.T) {
	var disk *vfs.Sim
	start := func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		included, err := config.Load([]string{"--include", "users.conf"}, nil, func(string) ([]byte, error) { return []byte("user ann on"), nil })
		require.NoError(t, err)
		*cfg = *included
		ports.Users, err = node.LoadUsers(cfg, nil)
		require.NoError(t, err)
		return withSettings(&disk, vfs.Faults{})(sys, cfg, ports)
	}
	nodetest.Run(t, nodetest.Options{Node: start, Seeds: 1}, func(t *testing.T, w *nodetest.World) {
		assert.Equal(t, words("+OK"), w.Pipeline(words("CONFIG REWRITE")).Wait())
		text, _ := disk.Durable().Bytes("duva.conf")
		assert.NotContains(t, string(text), "ann")
		for _, change := range []string{"ACL SETUSER ann off", "ACL DELUSER ann"} {
			assert.Contains(t, w.Pipeline(words(change), words("CONFIG REWRITE")).Wait()[1], "the user ann has changed, and its line is not in this file (users.conf:1)")
		}
	})
}
