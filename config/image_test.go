package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheComposeImageListensEverywhereUnlessItsFileSaysOtherwise(t *testing.T) {
	for text, want := range map[string][]string{"port 1": {"*", "-::*"}, "bind 127.0.0.1": {"127.0.0.1"}} {
		read := func(string) ([]byte, error) { return []byte(text), nil }
		c, err := Load([]string{"redis.conf"}, []string{"DUVA_CONTAINER=compose"}, read)
		require.NoError(t, err)
		assert.Equal(t, ComposeImage, c.Image)
		assert.Equal(t, want, c.Bind)
		assert.Empty(t, c.Warnings)
	}
}

func TestAVariableThatNamesNoImageIsSkipped(t *testing.T) {
	c, err := Load(nil, []string{"DUVA_CONTAINER=cache-1"}, nil)
	require.NoError(t, err)
	assert.Empty(t, c.Image)
	assert.Equal(t, []string{"ignoring the unknown environment variable DUVA_CONTAINER"}, c.Warnings)
}

func TestStateDirTakesOneAbsolutePath(t *testing.T) {
	c, err := Load([]string{"--state-dir", "/var/lib/duva"}, nil, nil)
	require.NoError(t, err)
	assert.Equal(t, "/var/lib/duva", c.StateDir)
	for _, args := range [][]string{{"--state-dir"}, {"--state-dir", "here"}, {"--state-dir", "/a", "/b"}} {
		_, err := Load(args, nil, nil)
		assert.ErrorContains(t, err, "expected one absolute path", args)
	}
}

func TestOnlyTheImageForComposeChangesTheDefaultAddresses(t *testing.T) {
	for image, want := range map[Image][]string{plainImage: nil, ComposeImage: {"*", "-::*"}} {
		var c Config
		c.enterImage([]string{imageVariable + "=" + string(image)})
		assert.Equal(t, want, c.Bind, image)
	}
}
