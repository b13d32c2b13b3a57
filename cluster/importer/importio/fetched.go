package importio

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"

	"duva/config"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

// OwnData describes any data in the server's directory that a backup must not replace, or returns "" if there is none.
// It is for servers without a write-ahead log. A file written by FetchDump does not count, because otherwise a server
// that never saves would go back to the same old backup on every startup.
func OwnData(cfg *config.Config) string {
	dump := dumpPath(cfg)
	_, err := os.Lstat(dump)
	if !errors.Is(err, fs.ErrNotExist) && !datadir.IsFetched(vfs.OS(cfg.Dir), stampOf(dump)) {
		return "the file " + cfg.DBFilename
	}
	ofRedis, _, err := FindAppendOnly(cfg, false)
	if ofRedis != nil || cmp.Or(err, checkRivals(cfg, false)) != nil { // EnterDirectory reports the error
		return "append-only files of Redis"
	}
	return ""
}

// FetchDump installs a backup, which fetch writes, as the RDB file of a server that has no OwnData. datadir.Fetched
// holds the stamps (fingerprints) of both the previous file and the new one, so a crash between any two steps is safe.
func FetchDump(cfg *config.Config, fetch func(io.Writer) error) error {
	disk, dump := vfs.OS(cfg.Dir), dumpPath(cfg)
	present := stampOf(dump)
	f, err := os.OpenFile(dump+".fetch.tmp", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o640)
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	if err := cmp.Or(fetch(f), f.Sync(), f.Close()); err != nil {
		return err
	}
	err = vfs.WriteFile(disk, datadir.Fetched, []byte(present+"\n"+stampOf(f.Name())))
	if err != nil {
		return err
	}
	return cmp.Or(os.Rename(f.Name(), dump), disk.SyncDir("."), noteBackup(cfg, false))
}
