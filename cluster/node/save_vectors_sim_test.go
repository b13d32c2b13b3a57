package node_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node"
	"duva/cluster/node/nodetest"
)

func TestASaveThatOmitsAGraphSaysSoInTheFile(t *testing.T) {
	o := nodetest.Options{Settings: words("--enable-debug-command yes --dump-format valkey"), Seeds: 1}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		const add = "for i = 1, 20001 do redis.call('VADD', KEYS[1], 'VALUES', 2, i, 100, i) end"
		d := w.Direct()
		require.Empty(t, d.Do("EVAL", add, "1", "v").Err())
		require.Empty(t, d.Do(words("HSETEX h EX 9999 FIELDS 1 f v")...).Err()) // gives the file Valkey's version
		require.Equal(t, "OK", d.Text("DEBUG", "RELOAD"))
		assert.True(t, bytes.Contains(savedFile(w), []byte(node.AuxNoGraph)))
		assert.EqualValues(t, 20001, d.Int("VCARD", "v"))

		require.Equal(t, "OK", d.Text("SAVE"))
		assert.False(t, bytes.Contains(savedFile(w), []byte(node.AuxNoGraph)))
	})
}
