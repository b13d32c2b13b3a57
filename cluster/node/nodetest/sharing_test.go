package nodetest_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/nodetest"
)

// Shared rounds answer as single rounds do: a model predicts each reply. All clients send one command at a time.
func TestSimulatedClientsShareRounds(t *testing.T) {
	o := nodetest.Options{SettingsOf: nodetest.Settings, Sharing: true, Usual: 10, Part: 5}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		style := nodetest.Style{Depth: 1, Window: 1 << 20, End: nodetest.EndClose}
		style.Commands = 200
		var peers []*nodetest.Peer
		for i := 1; i < w.Config.Databases; i++ {
			name := fmt.Sprint("p", i)
			peers = append(peers, w.NewPeerWith(style, name, style.Commands, nodetest.NewPrivate(w, name, i)))
		}
		for _, p := range peers {
			w.Await("all clients are served", time.Hour, p.Done)
		}
		if w.Seed()%2 == 1 {
			assert.Greater(t, w.Shared(), 5)
		}
	})
}
