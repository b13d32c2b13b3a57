package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAllFirstServersOfAReplicatedOneHaveACopy(t *testing.T) {
	for _, tt := range []struct {
		flags         string
		servers, want int
	}{
		{"--replicated", 1, 3},
		{"--replicated", 5, 5},
		{"--replicated", 12, 9},
		{"--replicated --replication-factor 3", 5, 3},
		{"--cluster", 5, 3},
	} {
		c, err := Load(strings.Fields(tt.flags), nil, nil)
		require.NoError(t, err)
		assert.Equal(t, tt.want, c.FirstFactor(tt.servers), "%s on %d servers", tt.flags, tt.servers)
	}
}
