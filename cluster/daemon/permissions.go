package daemon

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"duva/config"
	"duva/persist"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

// exposedFiles returns the paths of the server's files and directories that other users have access to. It omits dir
// itself and any unknown file in it, because dir may well be a home or project directory.
func exposedFiles(cfg *config.Config) (paths []string) {
	add := func(path string) {
		if info, err := os.Lstat(path); err == nil && vfs.IsExposed(info) {
			paths = append(paths, path)
		}
	}
	if cfg.LogFile != "" {
		add(cfg.LogFile)
	}
	if cfg.InMemory() {
		return paths
	}
	if folder := cfg.Folder(); folder != "" && cfg.Dir == filepath.Join(folder, datadir.Subfolder) {
		add(cfg.Dir) // the server has created it
	}
	id, err := persist.Owner(vfs.OS(cfg.Dir))
	logged, joined := err == nil, err == nil && id.Shards != 0
	entries, _ := os.ReadDir(cfg.Dir) // the server cannot restrict what it cannot list
	for _, entry := range entries {
		name := entry.Name()
		path := filepath.Join(cfg.Dir, name)
		switch file := datadir.Find(name); {
		case !entry.IsDir() && isBesideDump(cfg, name):
			add(path)
		case file.Name == "" || strings.Contains(name, ".rdb") || !logged || file.OfMember() && !joined:
			// These belong to the operator, or to a server with another dbfilename.
		case name == datadir.Log || name == datadir.Snap || entry.IsDir():
			path, _ = filepath.EvalSymlinks(path) // the log may be on another volume
			_ = filepath.WalkDir(path, func(path string, _ fs.DirEntry, err error) error {
				if err == nil {
					add(path)
				}
				return nil
			})
		default:
			add(path)
		}
	}
	return paths
}

// isBesideDump reports whether name is the RDB file, or another file that even a server without a write-ahead log
// writes.
func isBesideDump(cfg *config.Config, name string) bool {
	switch name {
	case datadir.FromRedis, datadir.FromBackup, datadir.Fetched, datadir.Manifest, datadir.BackupOwner:
		return true
	}
	suffix, ok := strings.CutPrefix(name, cfg.DBFilename)
	switch suffix {
	case "", datadir.OtherSuffix, datadir.FenceSuffix, datadir.UsersSuffix, datadir.SettingsSuffix:
		return ok
	}
	return ok && (strings.HasPrefix(suffix, datadir.RedisSuffix) || strings.HasSuffix(suffix, ".tmp"))
}

// restrictFiles denies other users access to the server's existing files. Call it only once the startup can no longer
// be refused.
func restrictFiles(cfg *config.Config, log *slog.Logger) {
	var first error
	for _, path := range exposedFiles(cfg) {
		err := vfs.Restrict(path, datadir.Secret(filepath.Base(path)))
		if first == nil && !errors.Is(err, fs.ErrNotExist) { // the log deletes files at any time
			first = err
		}
	}
	if first != nil {
		log.Warn("other users can read the server's files, and it cannot change that: run chmod o-rwx on them",
			"error", first)
	}
}

// noteExposedFiles makes --check report that restrictFiles will change permissions.
func noteExposedFiles(cfg *config.Config) {
	if !cfg.Check {
		return
	}
	if paths := exposedFiles(cfg); len(paths) > 0 {
		cfg.NoteChange("other users lose access to the server's files, such as %s; if a backup job or a log collector "+
			"reads them, add its user to the server's group", paths[0])
	}
}
