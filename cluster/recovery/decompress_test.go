package recovery

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/persist/rdb"
)

func compressedDump(t *testing.T, name string) []byte {
	file, err := os.ReadFile("../../testdata/dumps/compressed/" + name)
	require.NoError(t, err)
	return file
}

// converted recovers a dump, and checks that the result has only what Redis writes.
func converted(t *testing.T, dump []byte) (standard []byte, complete bool, report string) {
	job, text := jobFor(t, 0), new(strings.Builder)
	job.Report = text
	require.NoError(t, os.WriteFile(filepath.Join(job.Config.Recovery.From[0], "dump.rdb"), dump, 0o600))
	complete, err := Run(job)
	require.NoError(t, err)
	standard, err = os.ReadFile(job.Config.Recovery.Out)
	require.NoError(t, err)
	in := rdb.NewReader(bytes.NewReader(standard), rdb.Options{Containers: true, Modules: cache.LoadsModule})
	for e, err := in.Next(); err != io.EOF; e, err = in.Next() {
		require.NoError(t, err)
		require.False(t, e.Use.HasTicks, "%s has two idle times", e.Key)
	}
	return standard, complete, text.String()
}

func TestRecoveryConvertsACompressedDumpToTheStandardFormat(t *testing.T) {
	wantValues, wantPlaces, _ := recovered(t, compressedDump(t, "all-types.rdb"))
	for _, name := range []string{"all-types.rdb", "blocks.rdb"} {
		standard, complete, _ := converted(t, compressedDump(t, name))
		assert.True(t, complete)
		values, places, _ := recovered(t, standard)
		assert.Greater(t, len(values), 1500)
		assert.Equal(t, wantPlaces, places)
		assert.Equal(t, wantValues, values)
	}
}

func TestADamagedBlockCostsOnlyItsOwnKeys(t *testing.T) {
	dump := compressedDump(t, "blocks.rdb")
	standard, _, _ := converted(t, dump)
	all, _, _ := recovered(t, standard)
	blocks := blockOffsets(t, dump)
	copy(dump[blocks[len(blocks)-2]+500:], "damage")

	standard, complete, report := converted(t, dump)
	assert.False(t, complete)
	assert.Contains(t, report, "the block of keys at offset")
	rest, _, _ := recovered(t, standard)
	assert.Less(t, len(rest), len(all))
	assert.Greater(t, len(rest), len(all)/2)
	for key, value := range rest {
		require.Equal(t, all[key], value, key)
	}
}
