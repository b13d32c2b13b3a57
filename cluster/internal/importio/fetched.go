package importio

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"duva/cluster/internal/storage/datadir"
	"duva/config"
	"duva/persist/vfs"
)

// OwnData names the data in the directory of a server without a log that no backup may replace, or returns "". A file
// from FetchDump does not count. Otherwise a server that never saves would return to the same old backup at each start.
func OwnData(cfg *config.Config) string {
	dump := dumpPath(cfg)
	noted, _ := vfs.ReadFile(vfs.OS(cfg.Dir), datadir.Fetched, 1<<10) // without it, any file is the server's own
	present := stampOf(dump)
	fetched := present != "" && slices.Contains(strings.Split(string(noted), "\n"), present)
	_, err := os.Lstat(dump)
	if !errors.Is(err, fs.ErrNotExist) && !fetched {
		return "the file " + cfg.DBFilename
	}
	ofRedis, _, err := FindAppendOnly(cfg, false)
	if ofRedis != nil || err != nil { // EnterDirectory reports the error
		return "append-only files of Redis"
	}
	return ""
}

// FetchDump makes a backup the RDB file of a server without OwnData. fetch writes the backup, and reports whether there
// is one. datadir.Fetched has the stamps of the last two, so the process may end between any two steps.
func FetchDump(cfg *config.Config, fetch func(io.Writer) (found bool, err error)) error {
	disk, dump := vfs.OS(cfg.Dir), dumpPath(cfg)
	present := stampOf(dump)
	f, err := os.OpenFile(dump+".fetch.tmp", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o640)
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	found, err := fetch(f)
	err = cmp.Or(err, f.Sync(), f.Close())
	if err != nil || !found {
		return err
	}
	err = vfs.WriteFile(disk, datadir.Fetched, []byte(present+"\n"+stampOf(f.Name())))
	if err != nil {
		return err
	}
	return cmp.Or(os.Rename(f.Name(), dump), disk.SyncDir("."), noteBackup(cfg, false))
}
