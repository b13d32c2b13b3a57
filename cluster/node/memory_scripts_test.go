package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestScriptsCountOnlyIfTheMachineHasNoRoomForThem(t *testing.T) {
	comment := strings.Repeat("-", 100_000)
	for _, tt := range []struct {
		policy  string
		machine int64
		scripts int
		counted int64
	}{
		{"allkeys-lru", 45 << 20, 130, 4 << 20},
		{"allkeys-lru", 30 << 20, 30, 0},
		{"allkeys-lru", 70 << 20, 130, 0},
		{"allkeys-lru", 0, 130, 0},
		{"noeviction", 45 << 20, 130, 0},
	} {
		ports := Ports{Memory: tt.machine, Cores: 2, Purge: func(bool) {}}
		n := startOn(t, ports, "--maxmemory", "16mb", "--maxmemory-policy", tt.policy)
		for i := range tt.scripts {
			_, err := n.shared.Scripts.Load(fmt.Append(nil, comment, i))
			require.NoError(t, err)
		}
		require.Equal(t, "+OK\r\n+OK\r\n", converse(connectTo(t, n), "SET k v\r\nMEMORY PURGE\r\n"))
		assert.Equal(t, tt.counted, n.memory.countedPool(), "%+v", tt)
	}
}
