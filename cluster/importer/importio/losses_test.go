package importio

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/importer"
)

func TestASkippedValueDeletesTheEarlierOne(t *testing.T) {
	l := &flakyLeader{keys: map[string]bool{"k": true}}
	m, err := l.server(t).newRestore(Replace)
	require.NoError(t, err)
	m.plan.Losses.Skip = true
	require.NoError(t, m.leaveOut(importer.Key{Name: "k"}))
	require.NoError(t, m.waitIdle())
	assert.Empty(t, l.keys)
}
