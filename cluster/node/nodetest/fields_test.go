package nodetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestFieldsExpireAtTheirMillisecond(t *testing.T) {
	Run(t, Options{Seeds: 4}, func(t *testing.T, w *World) {
		const commands = 600
		f := NewFields(w, "h")
		p := w.NewPeerWith(Style{Window: 1 << 20, Depth: 1, Commands: commands, End: EndClose, ThinkMax: 20 * time.Millisecond}, "fields", commands, f)
		require.True(t, w.Await("the client is done", time.Hour, p.Done))
		assert.Positive(t, f.Aborted)
		w.RunFor(3 * time.Second)
		d := w.Direct()
		defer d.Close()
		assert.Zero(t, d.Int("DBSIZE"), "the sweep deletes a hash without living fields")
		assert.Contains(t, d.Text("INFO", "stats"), "expired_keys:0")
		assert.NotContains(t, d.Text("INFO", "stats"), "expired_subkeys:0")
	})
}
