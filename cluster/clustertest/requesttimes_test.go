package clustertest

import (
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestScenarioATransactionAtAFollowerWaitsForItsOrigin(t *testing.T) {
	runQuiet(t, replicatedRows, func(t *testing.T, w *World) {
		_, followers := w.roles()
		c := w.talk(followers[0])
		for i := range 10 {
			c.do("MULTI")
			c.do("GET", fmt.Sprint("row:", i))
			require.Equal(t, "[nil]", c.do("EXEC"))
		}
		w.pass(2 * time.Second)
		samples := c.do("HEALTH", "SAMPLES")
		require.Contains(t, samples, `"request_origin_usec" "request_other_usec"]`, "they are the last columns")
		var origin, other int
		for _, end := range regexp.MustCompile(`:\d+ :\d+\]`).FindAllString(samples, -1) {
			var a, b int
			_, err := fmt.Sscanf(end, ":%d :%d]", &a, &b)
			require.NoError(t, err)
			origin, other = origin+a, other+b
		}
		assert.Greater(t, origin, 10*other)
	})
}
