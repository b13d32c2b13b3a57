package importio

import (
	"fmt"

	"duva/config"
	"duva/persist"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

// A server with a write-ahead log does not load its RDB file. Anyone who puts a backup there presumably wants it
// restored, so the server refuses to start instead of ignoring it. The file datadir.FromBackup distinguishes a new
// backup from the one that the log started from. A backup of this same log causes only a warning, because it may simply
// have been saved there, and the log has all of its writes.

// backupStamp returns the RDB file's stamp (see stampOf) if the file is a backup, or "".
func backupStamp(cfg *config.Config) string {
	path := dumpPath(cfg)
	if !hasField(path, datadir.BackupField) {
		return ""
	}
	return stampOf(path)
}

// notedBackup returns the backupStamp recorded at the last startup. known is false if none was recorded.
func notedBackup(cfg *config.Config) (stamp string, known bool) {
	text, err := vfs.ReadFile(vfs.OS(cfg.Dir), datadir.FromBackup, 1<<10)
	return string(text), err == nil
}

// isOwnBackup reports whether the RDB file is a backup of the log in the same directory.
func isOwnBackup(cfg *config.Config) bool {
	mark, _ := readField(dumpPath(cfg), datadir.LogField)
	owner, err := persist.Owner(vfs.OS(cfg.Dir))
	return err == nil && mark == datadir.LogMark([16]byte(owner.Repl[:]))
}

// checkIgnoredBackup returns an error if a backup of a different log has appeared since the last startup.
func checkIgnoredBackup(cfg *config.Config) error {
	noted, known := notedBackup(cfg)
	if stamp := backupStamp(cfg); !known || stamp == "" || stamp == noted || isOwnBackup(cfg) {
		return nil
	}
	return fmt.Errorf("%s is a backup, but this directory has a log with other keys: move the backup away, start the "+
		"server, and send it to /api/restore?replace; or, to begin anew with only its keys, move %s away",
		cfg.DBFilename, datadir.LogFiles())
}

// noteBackup checks the RDB file at startup, and records its stamp for the next startup. See CheckDirectory for logged.
func noteBackup(cfg *config.Config, logged bool) error {
	if err := checkIgnoredBackup(cfg); logged && err != nil {
		return err
	}
	noted, known := notedBackup(cfg)
	stamp, disk := backupStamp(cfg), vfs.OS(cfg.Dir)
	if stamp == noted && (known || !logged && !cfg.AppendOnly && !cfg.Member()) {
		return nil
	}
	if err := vfs.WriteFile(disk, datadir.FromBackup, []byte(stamp)); err != nil {
		_ = disk.Remove(datadir.FromBackup) // a full disk must not prevent this startup or the next
	}
	return nil
}
