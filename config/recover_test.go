package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRecoverTakesAFileDirectoriesAndATime(t *testing.T) {
	c, err := Load(strings.Fields("--recover o.rdb --from a b --from=c --until 1970-01-01T01:00:02.5+01:00"), nil, nil)
	require.NoError(t, err)
	assert.Equal(t, "o.rdb", c.Recovery.Out)
	assert.Equal(t, []string{"a", "b", "c"}, c.Recovery.From)
	assert.EqualValues(t, 2500, c.Recovery.Until.UnixMilli())

	for args, want := range map[string]string{
		"--recover o.rdb":              "--from DIR",
		"--from a":                     "--recover OUT.rdb",
		"--until 2027-01-15T09:30:00Z": "--recover OUT.rdb",
		"--recover o --from a":         "ends in .rdb",
		"--recover o.rdb --from":       "directory",
		"--recover o.rdb --from a --until 2027-01-15T09:30:00": "RFC 3339",
		"--recover o.rdb --from a --do PING":                   "cannot be combined",
	} {
		_, err := Load(strings.Fields(args), nil, nil)
		assert.ErrorContains(t, err, want, args)
	}
}
