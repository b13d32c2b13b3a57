package recovery

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/persist/rdb"
)

func TestRecoveryConvertsACompressedDumpToTheStandardFormat(t *testing.T) {
	compressed, err := os.ReadFile("../../../../testdata/dumps/compressed/all-types.rdb")
	require.NoError(t, err)
	job := jobFor(t, 0)
	require.NoError(t, os.WriteFile(filepath.Join(job.Config.Recovery.From[0], "dump.rdb"), compressed, 0o600))
	complete, err := Run(job)
	require.NoError(t, err)
	assert.True(t, complete)

	standard, err := os.ReadFile(job.Config.Recovery.Out)
	require.NoError(t, err)
	in := rdb.NewReader(bytes.NewReader(standard), rdb.Options{Containers: true, Modules: cache.LoadsModule})
	for _, err := in.Next(); err != io.EOF; _, err = in.Next() {
		require.NoError(t, err)
	}
	wantValues, wantPlaces, _ := recovered(t, compressed)
	values, places, _ := recovered(t, standard)
	assert.Greater(t, len(values), 1500)
	assert.Equal(t, wantValues, values)
	assert.Equal(t, wantPlaces, places)
}
