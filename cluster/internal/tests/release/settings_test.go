package release

import (
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
)

func TestTheShippedSettingsHaveValidExamples(t *testing.T) {
	shipped, err := os.ReadFile(top + "/.deploy/duva.conf")
	require.NoError(t, err)
	load := func(text []byte) *config.Config {
		cfg, err := config.Load([]string{"duva.conf"}, nil, func(string) ([]byte, error) { return text, nil })
		require.NoError(t, err)
		assert.Empty(t, cfg.Warnings)
		return cfg
	}
	assert.False(t, load(shipped).Member())
	assert.True(t, load(regexp.MustCompile(`(?m)^#([a-z])`).ReplaceAll(shipped, []byte("$1"))).Member(), "with all examples")
}
