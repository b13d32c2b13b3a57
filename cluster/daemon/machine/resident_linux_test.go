package machine

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestStatsHaveTheResidentMemoryAndTheFreeSpace(t *testing.T) {
	for range 2 { // the second call uses the open file again
		status, err := os.ReadFile("/proc/self/status")
		require.NoError(t, err)
		stats := Stats()
		assert.InEpsilon(t, numberAfter(string(status), "VmRSS:")<<10, stats.RSS, 0.5)
		assert.Positive(t, stats.DiskFree)
	}
}
