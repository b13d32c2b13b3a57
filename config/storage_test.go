package config

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const nodeInMemory = "--storage memory --cluster --join a:1,b:1"

func TestStorageMemoryRefusesSettingsThatNeedFiles(t *testing.T) {
	for _, tt := range []struct{ args, fault string }{
		{"--storage memory", "requires cluster or replicated"},
		{"--storage memory --replicated", "list the addresses of all nodes"},
		{nodeInMemory + " --appendonly yes", "appendonly"},
		{nodeInMemory + " --save 60 1", `invalid save "60 1"`},
		{nodeInMemory + " --maxdisk 1gb", "maxdisk"},
		{nodeInMemory + " --origin k:* http://db/$1 write behind", "write behind requires a write-ahead log"},
	} {
		_, err := Load(strings.Fields(tt.args), nil, nil)
		assert.ErrorContains(t, err, tt.fault, tt.args)
	}
}

func TestANodeInMemoryCannotBeginToWriteFiles(t *testing.T) {
	c, err := Load(strings.Fields(nodeInMemory), nil, nil)
	require.NoError(t, err)
	assert.False(t, c.AppendOnly)
	assert.Empty(t, c.Save)
	assert.Equal(t, 30*time.Second, c.ReplaceAfter)
	for _, pair := range [][]string{{"save", "60 1"}, {"appendonly", "yes"}} {
		_, err = c.Set(pair...)
		assert.ErrorContains(t, err, "remove "+pair[0]+", or use storage disk", pair[0])
	}
	_, err = c.Set("maxmemory", "1gb")
	assert.NoError(t, err)
}
