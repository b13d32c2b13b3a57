package release

import (
	"crypto/sha256"
	"fmt"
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
	examples := load(regexp.MustCompile(`(?m)^#([a-z])`).ReplaceAll(shipped, []byte("$1")))
	assert.True(t, examples.Member())
	assert.True(t, examples.Compression, "as in the README")
	assert.Equal(t, config.AllKeysLHD, examples.MaxMemoryPolicy, "as in the README")
}

// If a package has other settings than the last one, even in a comment, dpkg asks each operator who has edited the file
// which one to keep. Without a terminal the upgrade fails, and the wrong answer removes the password.
func TestTheShippedSettingsAreThoseOfEarlierPackages(t *testing.T) {
	shipped, err := os.ReadFile(top + "/.deploy/release/debian/duva.conf")
	require.NoError(t, err)
	const released = "d5da0509719b1a2b93e2c2fa9aada7f45287a0dfe83b8e353c16488af45fe2d9" // since 0.3.0
	assert.Equal(t, released, fmt.Sprintf("%x", sha256.Sum256(shipped)))
}
