package importio

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"duva/cluster/importer"
	"duva/cluster/internal/storage/datadir"
	"duva/cluster/node"
	"duva/config"
	"duva/persist/rdb"
	"duva/persist/vfs"
)

// Redis and this server may take turns in a directory, or even run there together. So the server notes which files of Redis it has taken
// over. It warns of all others, and replaces no other dump of Redis without a copy. The times of files cannot tell them apart, because each
// server writes when it stops, and copies have times of their own.

// takenFile has the two stamps of taken, each in a line.
const takenFile = datadir.FromRedis

// taken has the stamps of the files of Redis that the server has taken over last. An empty stamp means none.
type taken struct{ appendOnly, dump string }

// readTaken reads takenFile. If that fails, all files of Redis count as new.
func readTaken(dir string) (t taken) {
	text, _ := vfs.ReadFile(vfs.OS(dir), takenFile, 1<<10)
	t.appendOnly, t.dump, _ = strings.Cut(strings.TrimSuffix(string(text), "\n"), "\n")
	return t
}

func (t taken) write(dir string) error {
	return vfs.WriteFile(vfs.OS(dir), takenFile, []byte(t.appendOnly+"\n"+t.dump+"\n"))
}

func dumpPath(cfg *config.Config) string { return filepath.Join(cfg.Dir, cfg.DBFilename) }

// inspectDump reports whether a dump is from this server. For any other file it returns a stamp, which covers the size, the header with the
// time of its creation, and the checksum at the end. Without a file, both results are zero.
func inspectDump(path string) (own bool, stamp string) {
	if hasField(path, node.AuxVersion) {
		return true, ""
	}
	return false, stampOf(path)
}

// hasField reports whether an RDB file has a field before its first key.
func hasField(path, name string) bool {
	_, found := readField(path, name)
	return found
}

// readField returns the value of such a field.
func readField(path, name string) (value string, found bool) {
	f, size := openRegular(path)
	if f == nil {
		return "", false
	}
	defer f.Close()
	for r := rdb.NewReader(f, rdb.Options{Size: size}); ; {
		e, err := r.Next()
		if err != nil || e.Kind != rdb.KindAux && e.Kind != rdb.KindFunction {
			return "", false
		}
		if e.Kind == rdb.KindAux && string(e.Key) == name {
			return string(e.Value), true
		}
	}
}

// openRegular opens a regular file, or returns nil.
func openRegular(path string) (f *os.File, size int64) {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return nil, 0
	}
	f, _ = os.Open(path) // nil after an error
	return f, info.Size()
}

// stampOf returns the stamp of a file, or "" if there is none.
func stampOf(path string) string {
	f, size := openRegular(path)
	if f == nil {
		return ""
	}
	defer f.Close()
	var ends [2][4096]byte // a part that cannot be read stays zero
	_, _ = f.ReadAt(ends[0][:], 0)
	_, _ = f.ReadAt(ends[1][:], max(0, size-int64(len(ends[1]))))
	return fmt.Sprintf("%d %x", size, sha256.Sum256(append(ends[0][:], ends[1][:]...)))
}

// unloadedDump returns a warning if a directory with a log has a dump of Redis that the server has never loaded,
// or a backup of that log.
func unloadedDump(cfg *config.Config) (warnings []string) {
	if isOwnBackup(cfg) {
		return []string{fmt.Sprintf("%s is an earlier backup of this server, and is not loaded because there is a "+
			"write-ahead log; to return to the backup, send it to /api/restore?replace, or stop the server with "+
			"SHUTDOWN NOSAVE and move %s away",
			cfg.DBFilename, datadir.LogFiles())}
	}
	if _, stamp := inspectDump(dumpPath(cfg)); stamp == "" || stamp == readTaken(cfg.Dir).dump {
		return nil
	}
	return []string{fmt.Sprintf("Redis has written %[1]s, but the server loads its write-ahead log, which may not "+
		"have these keys; to load the RDB file instead, stop the server with SHUTDOWN NOSAVE and move %[3]s away. The "+
		"next save will rename the file to %[1]s%[2]s", cfg.DBFilename, redisDumpSuffix, datadir.LogFiles())}
}

// CheckDirectory reads the dump or the append-only files that the next start would load, and returns its warnings and its error. logged
// reports whether the directory has a log with the keys of the server.
func CheckDirectory(cfg *config.Config, logged bool) (warnings []string, err error) {
	files, warnings, err := FindAppendOnly(cfg, logged)
	switch {
	case err != nil:
		return warnings, err
	case files != nil:
		return files.Check()
	case logged:
		return append(warnings, unloadedDump(cfg)...), ignoredBackup(cfg)
	case cfg.Member() && !cfg.Cluster: // it only joins a cluster
		return warnings, nil
	}
	var lost lossList
	if err := checkDump(cfg, lost.add); err != nil {
		return warnings, fmt.Errorf("cannot load the dump: %s: %w", cfg.DBFilename, err)
	}
	return append(warnings, lost.warnings()...), nil
}

// checkDump reads the dump to its end, if there is one.
func checkDump(cfg *config.Config, report func(*rdb.Loss)) error {
	f, err := os.Open(dumpPath(cfg))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	dump := importer.NewDump(f, info.Size(), false)
	dump.Losses = lossesFor(cfg, report)
	for {
		db, _, err := dump.Next()
		if err == io.EOF {
			return nil
		}
		if err == nil {
			err = allowsDatabase(cfg, db)
		}
		if err != nil {
			return err
		}
	}
}

// allowsDatabase returns an error if the server cannot have keys in a database.
func allowsDatabase(cfg *config.Config, db int) error {
	if db >= cfg.Databases {
		return fmt.Errorf("there are keys in database %d, but the setting databases is %d", db, cfg.Databases)
	}
	return nil
}

// EnterDirectory takes over the append-only files of Redis if that is due, and warns of files that the server leaves out. It returns the
// disk for the server's files, as a function of the path to which the directory may move. For logged see CheckDirectory.
func EnterDirectory(ctx context.Context, cfg *config.Config, logged bool,
	log *slog.Logger) (func(dir string) vfs.Disk, error) {
	if err := noteBackup(cfg, logged); err != nil {
		return nil, err
	}
	files, warnings, err := FindAppendOnly(cfg, logged)
	if logged {
		warnings = append(warnings, unloadedDump(cfg)...)
	}
	for _, w := range warnings {
		log.Warn(w)
	}
	if files != nil {
		err = files.TakeOver(ctx, log)
	}
	if err != nil {
		return nil, err
	}
	t := readTaken(cfg.Dir)
	if _, stamp := inspectDump(dumpPath(cfg)); !logged && stamp != "" && stamp != t.dump {
		t.dump = stamp
		_ = t.write(cfg.Dir) // without the note, a later start warns and keeps a copy in vain
	}
	name := cfg.DBFilename
	return func(dir string) vfs.Disk {
		return keepRedisDumps(&config.Config{Dir: dir, DBFilename: name}, t.dump, log)
	}, nil
}

const (
	redisDumpSuffix = datadir.RedisSuffix // is added to the name of a dump of Redis that the server keeps
	mostRedisDumps  = 100                 // if the directory has so many of them, the dump of the server fails
)

// dumpKeeper is a disk that keeps a dump of Redis under another name before a new dump replaces it.
type dumpKeeper struct {
	vfs.Disk
	dir, dump string
	loaded    string // the stamp of a dump that needs no copy, because the server has its keys
	log       *slog.Logger

	mu    sync.Mutex
	known string // the stamp of the dump that this process has found at its start, or written last
	kept  string // the path of this process's copy, which the next one replaces: a Redis that still runs must not fill the disk
}

func keepRedisDumps(cfg *config.Config, loaded string, log *slog.Logger) *dumpKeeper {
	return &dumpKeeper{Disk: vfs.OS(cfg.Dir), dir: cfg.Dir, dump: cfg.DBFilename, loaded: loaded, log: log,
		known: stampOf(dumpPath(cfg))}
}

// Free serves vfs.Free.
func (k *dumpKeeper) Free() (int64, bool) { return vfs.Free(k.Disk) }

// Rename implements vfs.Disk.
func (k *dumpKeeper) Rename(from, to string) error {
	if to != k.dump {
		return k.Disk.Rename(from, to)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	dump, next := filepath.Join(k.dir, to), stampOf(filepath.Join(k.dir, from))
	if err := k.keep(dump); err != nil {
		return fmt.Errorf("cannot preserve the RDB file that Redis wrote: %w", err)
	}
	if err := k.keepOther(dump); err != nil {
		return fmt.Errorf("cannot preserve the RDB file that another server wrote: %w", err)
	}
	err := k.Disk.Rename(from, to)
	if err == nil {
		k.known = next
	}
	return err
}

// keepOther sets a dump of Duva aside that has appeared while this server ran: that of a second server in the
// directory, or a backup. It replaces the last such file, so that two servers cannot fill the disk.
func (k *dumpKeeper) keepOther(dump string) error {
	if stampOf(dump) == k.known || !hasField(dump, node.AuxVersion) {
		return nil
	}
	name := dump + datadir.OtherSuffix
	_ = os.Remove(name) // so that the link succeeds
	if os.Link(dump, name) != nil {
		if err := os.Rename(dump, name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	k.log.Warn("renamed the RDB file instead of overwriting it, because another process wrote it", "file", name)
	return nil
}

// keep gives the dump a second name if it needs a copy. With a link, the directory has a dump at each moment.
func (k *dumpKeeper) keep(dump string) error {
	if _, stamp := inspectDump(dump); stamp == "" || stamp == k.loaded {
		return nil
	}
	for n := 1; k.kept == ""; n++ {
		name := dump + redisDumpSuffix
		if n > mostRedisDumps {
			return fmt.Errorf("there are %d files %s*: move them away", mostRedisDumps, name)
		} else if n > 1 {
			name = fmt.Sprintf("%s.%d", name, n)
		}
		if _, err := os.Lstat(name); err != nil {
			k.kept = name
		}
	}
	if os.Link(dump, k.kept) != nil { // the name exists, or the file system has no links
		if err := os.Rename(dump, k.kept); err != nil {
			return err
		}
	}
	k.log.Warn("renamed a Redis RDB file instead of overwriting it, because this server never loaded it",
		"file", k.kept)
	return nil
}
