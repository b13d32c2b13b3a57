package typeconfig

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCompactionsSurviveFormatting(t *testing.T) {
	all, err := ParseCompactions("MAX:12m:60M; std.p:1S:0:90s;")
	require.NoError(t, err)
	assert.Equal(t, Compactions{{"max", 12, 3_600_000, 0}, {"std.p", 1000, 0, 90_000}}, all)
	assert.Equal(t, "max:12m:1h;std.p:1s:0:90s", all.String())
}

func TestInvalidCompactionsAreRefused(t *testing.T) {
	for _, text := range []string{
		"max:1x:1d", "max:1s", "max:1s:0:0:0", "median:1s:0", "max:0:0", "max:5:0", "max:-1s:0", "max:s:0",
		"max:999999999999d:0", strings.Repeat("max:1s:0;", maxCompactions+1),
	} {
		_, err := ParseCompactions(text)
		assert.Error(t, err, text)
	}
}
