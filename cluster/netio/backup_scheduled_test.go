package netio

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/config"
	"duva/persist/datadir"
)

func TestAFindingNamesTheCauseUntilABackupSucceeds(t *testing.T) {
	simtest.Slow(t)
	to := filepath.Join(t.TempDir(), "backups")
	n := startNode(t, "tcp", "--dir", t.TempDir(), "--backup-to", to, "--backup-every", "1")
	n.ask("SET", "k", "v")
	n.log.wait(t, "finding=backup-failed", "there is no directory")
	require.NoError(t, os.Mkdir(to, 0o700))
	n.log.wait(t, "finding cleared", "finding=backup-failed")
	_, rest, _ := strings.Cut(n.ask("INFO", "backup"), "backup_last_file:")
	file, err := os.ReadFile(filepath.Join(to, strings.Fields(rest)[0]))
	require.NoError(t, err)
	items, fields, err := readBackup(string(file))
	require.NoError(t, err)
	assert.Equal(t, map[string]string{"0:k": "v"}, items)
	assert.Contains(t, fields, datadir.BackupField, "a server with a log must notice the file in its directory")
}

func TestRestoreFromReplacesNoKeysOfTheServer(t *testing.T) {
	n, source, dir := startNode(t, "tcp"), filepath.Join(t.TempDir(), "all.rdb"), t.TempDir()
	web, dump := startHTTP(t, n), filepath.Join(dir, "dump.rdb")
	cfg, err := config.Load([]string{"--dir", dir, "--restore-from", source}, nil, nil)
	require.NoError(t, err)
	save := func(path, value string) {
		n.ask("SET", "k", value)
		_, file := web.get("/api/backup")
		require.NoError(t, os.WriteFile(path, []byte(file), 0o600))
	}
	start := func(logged bool) string {
		_, err := EnterDirectory(t.Context(), cfg, logged, slog.New(slog.DiscardHandler))
		if err != nil {
			return err.Error()
		}
		file, _ := os.ReadFile(dump)
		items, _, _ := readBackup(string(file))
		return items["0:k"]
	}
	assert.Regexp(t, `restore-from: .+ does not exist; check the path`, start(false))
	save(source, "cut")
	require.NoError(t, os.Truncate(source, 100))
	assert.Contains(t, start(false), "restore-from: all.rdb")
	assert.NoFileExists(t, dump)
	save(source, "first")
	assert.Equal(t, "first", start(false))
	save(source, "second")
	assert.Equal(t, "first", start(true), "a server with a log fetches nothing")
	assert.Equal(t, "second", start(false), "the server has never saved")
	save(dump, "own")
	assert.Equal(t, "own", start(false))
}
