package admincli

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCLIHonorsOrRefusesTheParametersOfAURL(t *testing.T) {
	c, err := parseCLI([]string{"-u", "redis://cache?db=1&ssl=true&cacert=ca.pem", "FLUSHDB"}, nil)
	require.NoError(t, err)
	assert.Equal(t, 1, c.database)
	assert.True(t, c.tls)
	assert.Equal(t, "ca.pem", c.files.TLSCACertFile)
	_, err = parseCLI([]string{"-u", "redis://cache?master_name=m", "FLUSHDB"}, nil)
	assert.ErrorContains(t, err, "invalid URL")
}
