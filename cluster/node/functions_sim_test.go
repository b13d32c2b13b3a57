package node_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

const incrementLibrary = "#!lua name=mine\nredis.register_function('increment', function(keys) return redis.call('INCR', keys[1]) end)"

// The libraries of functions survive a power cut: as part of the dump, or at once if the node has a log.
func TestLibrariesSurviveAPowerCut(t *testing.T) {
	for _, o := range []nodetest.Options{{Seeds: 3}, {Seeds: 3, Node: withSlowLog}} {
		nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
			d := w.Direct()
			require.Equal(t, "mine", d.Text("FUNCTION", "LOAD", incrementLibrary))
			require.Equal(t, "other", d.Text("FUNCTION", "LOAD", "#!lua name=other\nredis.register_function('f', redis.log)"))
			require.Equal(t, "OK", d.Text("FUNCTION", "DELETE", "other"))
			require.EqualValues(t, 1, d.Int("FCALL", "increment", "1", "n"))
			if o.Node == nil {
				require.Equal(t, "OK", d.Text("SAVE"))
			}
			w.PowerCut()
			w.Restart()
			require.NoError(t, w.LoadError)
			d = w.Direct()
			assert.Positive(t, d.Int("FCALL", "increment", "1", "n"))
			assert.Contains(t, d.Text("FUNCTION", "DELETE", "other"), "not found")
		})
	}
}

// A library that is the only change since the last dump makes a save point due.
func TestALibraryCountsAsAChange(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 1}, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		d.Text("FUNCTION", "LOAD", incrementLibrary)
		assert.Contains(t, d.Text("INFO", "persistence"), "rdb_changes_since_last_save:1\r\n")
		d.Text("SAVE")
		assert.Contains(t, d.Text("INFO", "persistence"), "rdb_changes_since_last_save:0\r\n")
	})
}

func TestTheLibrariesOfTheClusterReplaceAnyOthers(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 1}, func(t *testing.T, w *nodetest.World) {
		// Each word has the name of a library and that of its function.
		for _, tt := range [][2]string{
			{"af bg dh", "af bg dh"}, {"af bg ci dh", "af bg ci dh"}, {"af ci dh", "af ci dh"},
			{"ah ci df", "ah ci df"}, {"df ah", "ah df"}, {"ah bf df", "ah bf"}, {"ah", "ah"}, {"", ""},
		} {
			var texts, got []string
			for word := range strings.FieldsSeq(tt[0]) {
				texts = append(texts, "#!lua name="+word[:1]+"\nredis.register_function('"+word[1:]+"', redis.log)")
			}
			err := w.Node.SetLibraries(texts)
			for _, library := range w.Node.Libraries().All() {
				got = append(got, library.Name+library.Functions[0].Digest)
			}
			assert.Equal(t, tt[1], strings.Join(got, " "))
			assert.Equal(t, len(got) < len(texts), err != nil, tt[0])
		}
	})
}
