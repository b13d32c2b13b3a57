package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/persist/datadir"
)

func TestTheTableOfFilesIsFresh(t *testing.T) {
	file := filepath.Join(top, ".docs", "reference", "files.md")
	page, err := os.ReadFile(file)
	require.NoError(t, err)
	table := regexp.MustCompile(`\| file \| written by .*\n(\|.*\n)*`)
	if *update {
		page = table.ReplaceAllLiteral(page, []byte(datadir.Table()))
		require.NoError(t, os.WriteFile(file, page, 0o644))
	}
	assert.Equal(t, datadir.Table(), string(table.Find(page)), "run %s", regenerate)
}

func TestNoMessageSpellsOutTheFilesOfTheLog(t *testing.T) {
	simtest.Slow(t)
	list := regexp.MustCompile(datadir.Super + "`?(,| and) `?" + datadir.Log + `\b`)
	for name, text := range read(t, `\.(go|md)$`) {
		assert.Empty(t, list.FindString(text), "%s: use datadir.LogFiles, or link to reference/files.md", name)
	}
}
