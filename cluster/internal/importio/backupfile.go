package importio

import (
	"fmt"

	"duva/cluster/internal/storage/datadir"
	"duva/config"
	"duva/persist"
	"duva/persist/vfs"
)

// A server with a log does not load its RDB file. Whoever puts a backup there means to restore it, so the server
// refuses to start. The file datadir.FromBackup tells a new backup from the one with which the log has begun.
// A backup of this very log only causes a warning: it may just have been taken there, and the log has all its writes.

// backupStamp returns the stamp of the RDB file if it is a backup, or "".
func backupStamp(cfg *config.Config) string {
	path := dumpPath(cfg)
	if !hasField(path, datadir.BackupField) {
		return ""
	}
	return stampOf(path)
}

// notedBackup returns the backupStamp of the last start. known is false if that has left no note.
func notedBackup(cfg *config.Config) (stamp string, known bool) {
	text, err := vfs.ReadFile(vfs.OS(cfg.Dir), datadir.FromBackup, 1<<10)
	return string(text), err == nil
}

// isOwnBackup reports whether the RDB file is a backup of the log beside it.
func isOwnBackup(cfg *config.Config) bool {
	mark, _ := readField(dumpPath(cfg), datadir.LogField)
	owner, err := persist.Owner(vfs.OS(cfg.Dir))
	return err == nil && mark == datadir.LogMark([16]byte(owner.Repl[:]))
}

// ignoredBackup returns an error if a backup of another log has appeared since the last start.
func ignoredBackup(cfg *config.Config) error {
	noted, known := notedBackup(cfg)
	if stamp := backupStamp(cfg); !known || stamp == "" || stamp == noted || isOwnBackup(cfg) {
		return nil
	}
	return fmt.Errorf("%s is a backup, but this directory has a log with other keys: move the backup away, start the "+
		"server, and send it to /api/restore?replace; or, to begin anew with only its keys, move %s away",
		cfg.DBFilename, datadir.LogFiles())
}

// noteBackup checks the RDB file at a start, and notes it for the next one. For logged see CheckDirectory.
func noteBackup(cfg *config.Config, logged bool) error {
	if err := ignoredBackup(cfg); logged && err != nil {
		return err
	}
	noted, known := notedBackup(cfg)
	stamp, disk := backupStamp(cfg), vfs.OS(cfg.Dir)
	if stamp == noted && (known || !logged && !cfg.AppendOnly && !cfg.Member()) {
		return nil
	}
	if err := vfs.WriteFile(disk, datadir.FromBackup, []byte(stamp)); err != nil {
		_ = disk.Remove(datadir.FromBackup) // a full disk must prevent neither this start nor the next one
	}
	return nil
}
