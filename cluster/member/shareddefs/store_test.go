package shareddefs

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/topology"
)

func TestTheLatestTextsAreWrittenUntilTheyAreDurable(t *testing.T) {
	var s Store
	s.Learn(Users, topology.Texts{Version: 5})
	_, newer := s.Learn(Users, topology.Texts{Version: 4})
	assert.False(t, newer)
	assert.NoError(t, s.Check(Users, 5))
	assert.ErrorContains(t, s.Check(Users, 6), "UNKNOWN")

	s.WriteBegun(Users)
	assert.False(t, s.WriteDue(Users, 0))
	assert.False(t, s.AtRest())
	s.WriteFailed(Users, 0)
	assert.False(t, s.Durable(Users, 5))
	assert.False(t, s.WriteDue(Users, 0))
	assert.True(t, s.WriteDue(Users, writePause))
	s.Written(Users, 5)
	assert.True(t, s.Durable(Users, 5))
	assert.False(t, s.WriteDue(Users, time.Hour))
}

func TestAFileCountsOnlyInItsOwnCluster(t *testing.T) {
	stored := topology.Texts{Version: 5, List: []topology.Text{{Name: "ann", Body: "on"}}}
	for cluster, want := range map[[20]byte]topology.Texts{{1}: stored, {2}: {}} {
		got, err := ParseFile(Users, cluster, EncodeFile([20]byte{1}, &stored))
		require.NoError(t, err)
		assert.Equal(t, want, got)
	}
}
