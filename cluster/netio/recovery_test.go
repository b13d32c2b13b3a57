package netio

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
)

func TestAnIgnoredRestoreFromSaysWhy(t *testing.T) {
	for own, logged := range map[string]bool{"the file dump.rdb": false, "a write-ahead log": true} {
		dir, empty := t.TempDir(), "REDIS0009\xff"+strings.Repeat("\x00", 8)
		if !logged {
			require.NoError(t, os.WriteFile(filepath.Join(dir, "dump.rdb"), []byte(empty), 0o600))
		}
		cfg, err := config.Load([]string{"--dir", dir, "--restore-from", t.TempDir()}, nil, nil)
		require.NoError(t, err)
		want := "restore-from is ignored, because " + dir + " already contains " + own
		warnings, err := CheckDirectory(cfg, logged)
		require.NoError(t, err)
		assert.Contains(t, strings.Join(warnings, "\n"), want)
		var log strings.Builder
		_, err = EnterDirectory(t.Context(), cfg, logged, slog.New(slog.NewTextHandler(&log, nil)))
		require.NoError(t, err)
		assert.Contains(t, log.String(), want)
	}
}
