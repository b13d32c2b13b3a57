package importio

import (
	"cmp"
	"context"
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
	"duva/cluster/node"
	"duva/config"
	"duva/persist/datadir"
	"duva/persist/rdb"
	"duva/persist/vfs"
)

// Redis and this server may use a directory alternately, or even at the same time. So the server records which Redis
// files it has taken over. It refuses to start next to any others (see checkRivals), and makes a copy of such a dump
// before replacing it (see dumpKeeper). File timestamps cannot identify the files, because both servers write on
// shutdown, and a copy may or may not keep its timestamp.

// takenFile stores the two fields of type taken, one per line.
const takenFile = datadir.FromRedis

// taken holds the stamps (fingerprints) of the Redis files that the server most recently took over. An empty stamp
// means none.
type taken struct{ appendOnly, dump string }

// passedOver precedes the stamp of append-only files that the server did not load, because Redis's dump was newer. By
// itself, it records that the dump had no such files next to it.
const passedOver = "older "

// readTaken reads takenFile. If that fails, all Redis files are treated as new.
func readTaken(dir string) (t taken) {
	text, _ := vfs.ReadFile(vfs.OS(dir), takenFile, 1<<10)
	t.appendOnly, t.dump, _ = strings.Cut(strings.TrimSuffix(string(text), "\n"), "\n")
	return t
}

func (t taken) write(dir string) error {
	return vfs.WriteFile(vfs.OS(dir), takenFile, []byte(t.appendOnly+"\n"+t.dump+"\n"))
}

func dumpPath(cfg *config.Config) string { return filepath.Join(cfg.Dir, cfg.DBFilename) }

// inspectDump reports whether a dump was written by Duva. For any other file, it returns a stamp that covers the size,
// the header with its creation time, and the trailing checksum. If there is no file, both results are zero.
func inspectDump(path string) (own bool, stamp string) {
	if hasField(path, node.AuxVersion) {
		return true, ""
	}
	return false, stampOf(path)
}

// hasField reports whether an RDB file has the named auxiliary field before its first key.
func hasField(path, name string) bool {
	_, found := readField(path, name)
	return found
}

// readField returns the value of an auxiliary field that precedes an RDB file's first key.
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
	f, _ = os.Open(path) // f is nil on error
	return f, info.Size()
}

// stampOf returns a file's datadir.Stamp, or "" if there is no such file.
func stampOf(path string) string {
	f, size := openRegular(path)
	if f == nil {
		return ""
	}
	defer f.Close()
	return datadir.Stamp(f, size)
}

// unloadedBackup returns a warning if a directory with a write-ahead log also has a backup of that log.
func unloadedBackup(cfg *config.Config) (warnings []string) {
	if !isOwnBackup(cfg) {
		return nil
	}
	return []string{fmt.Sprintf("%s is an earlier backup of this server, and is not loaded because there is a "+
		"write-ahead log; to return to the backup, send it to /api/restore?replace, or stop the server with "+
		"SHUTDOWN NOSAVE and move %s away",
		cfg.DBFilename, datadir.LogFiles())}
}

// CheckDirectory reads the dump or append-only files that the next startup would load, and returns the warnings and
// error that it would produce. The argument logged says whether the directory has a write-ahead log with the server's
// keys.
func CheckDirectory(cfg *config.Config, logged bool) (warnings []string, err error) {
	if err := checkRivals(cfg, logged); err != nil {
		return nil, err
	}
	files, warnings, err := FindAppendOnly(cfg, logged)
	switch {
	case err != nil:
		return warnings, err
	case files != nil:
		return files.Check()
	case logged:
		return append(warnings, unloadedBackup(cfg)...), checkIgnoredBackup(cfg)
	case onlyJoins(cfg):
		return warnings, nil
	}
	var lost lossList
	if err := checkDump(cfg, lost.add); err != nil {
		return warnings, fmt.Errorf("cannot load the dump: %s: %w", cfg.DBFilename, err)
	}
	return append(warnings, lost.warnings()...), nil
}

// checkDump reads the entire dump, if there is one.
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
			err = checkDatabase(cfg, db)
		}
		if err != nil {
			return err
		}
	}
}

// checkNewDump returns an error if a Redis dump that the server has never loaded has data that it would have to drop.
// The load would find that too, but only after the server has created files that an earlier release cannot open. Any
// other error is left to the load.
func checkNewDump(cfg *config.Config) (refusal error) {
	_, stamp := inspectDump(dumpPath(cfg))
	if cfg.SkipUnknownTypes || onlyJoins(cfg) || stamp == "" || stamp == readTaken(cfg.Dir).dump {
		return nil
	}
	skipping := *cfg
	skipping.SkipUnknownTypes = true
	_ = checkDump(&skipping, func(loss *rdb.Loss) { refusal = cmp.Or(refusal, loss.Refusal(false)) })
	if refusal != nil {
		return fmt.Errorf("cannot load the RDB file %s: %w", cfg.DBFilename, refusal)
	}
	return nil
}

// onlyJoins reports whether the node can only join a cluster, and so loads no dump.
func onlyJoins(cfg *config.Config) bool { return cfg.Member() && !cfg.Cluster && !cfg.Replicated }

// checkDatabase returns an error if db is not one of the configured databases.
func checkDatabase(cfg *config.Config, db int) error {
	if db >= cfg.Databases {
		return fmt.Errorf("there are keys in database %d, but the setting databases is %d", db, cfg.Databases)
	}
	return nil
}

// EnterDirectory takes over Redis append-only files if necessary, and warns about files that the server ignores. It
// returns a function that opens the server's data directory, given its path, because the directory may move. See
// CheckDirectory for logged.
func EnterDirectory(ctx context.Context, cfg *config.Config, logged bool,
	log *slog.Logger) (func(dir string) vfs.Disk, error) {
	if err := checkRivals(cfg, logged); err != nil {
		return nil, err
	}
	files, warnings, err := FindAppendOnly(cfg, logged)
	if logged {
		warnings = append(warnings, unloadedBackup(cfg)...)
	}
	for _, w := range warnings {
		log.Warn(w)
	}
	switch {
	case files != nil:
		err = files.TakeOver(ctx, log)
	case err == nil && !logged:
		err = checkNewDump(cfg)
	}
	if err == nil {
		err = noteBackup(cfg, logged)
	}
	if err != nil {
		return nil, err
	}
	t := noteTaken(cfg, logged)
	name := cfg.DBFilename
	return func(dir string) vfs.Disk {
		return keepRedisDumps(&config.Config{Dir: dir, DBFilename: name}, t.dump, log)
	}, nil
}

// noteTaken records the Redis files that this startup has loaded or passed over, and returns the record.
func noteTaken(cfg *config.Config, logged bool) taken {
	before := readTaken(cfg.Dir)
	t, a := before, &AppendOnly{cfg: cfg}
	if _, stamp := inspectDump(dumpPath(cfg)); !logged && stamp != "" {
		t.dump = stamp
	}
	_ = a.list() // checkRivals ignores the error too
	if a.name != "" && !a.isTaken(t) || t.appendOnly == "" && t.dump != "" {
		t.appendOnly = passedOver + a.stamp
	}
	if t != before {
		_ = t.write(cfg.Dir) // a read-only directory must work, and the server cannot leave keys of its own there
	}
	return t
}

const (
	redisDumpSuffix = datadir.RedisSuffix // appended to the name of a preserved Redis dump
	maxRedisDumps   = 100                 // a save fails if it would have to preserve more Redis dumps than this
)

// dumpKeeper is a vfs.Disk that preserves a Redis dump under another name before a new dump replaces it.
type dumpKeeper struct {
	vfs.Disk
	dir, dump string
	loaded    string // stamp of a dump that needs no copy, because the server loaded its keys
	log       *slog.Logger

	mu    sync.Mutex
	known string // stamp of the dump that this process found at startup or last wrote
	// kept is the path at which this process preserved a Redis dump. Later Redis dumps are preserved at the same path,
	// so that a Redis that is still running cannot fill the disk.
	kept string
}

func keepRedisDumps(cfg *config.Config, loaded string, log *slog.Logger) *dumpKeeper {
	return &dumpKeeper{Disk: vfs.OS(cfg.Dir), dir: cfg.Dir, dump: cfg.DBFilename, loaded: loaded, log: log,
		known: stampOf(dumpPath(cfg))}
}

// Free reports the free disk space, for vfs.Free.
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

// keepOther preserves a Duva dump that appeared while this server was running, such as a backup or the dump of a second
// server in the same directory. It overwrites the previous such file, so that two servers cannot fill the disk.
func (k *dumpKeeper) keepOther(dump string) error {
	if stampOf(dump) == k.known || !hasField(dump, node.AuxVersion) {
		return nil
	}
	name := dump + datadir.OtherSuffix
	_ = os.Remove(name) // os.Link fails if the name exists
	if os.Link(dump, name) != nil {
		if err := os.Rename(dump, name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	k.log.Warn("renamed the RDB file instead of overwriting it, because another process wrote it", "file", name)
	return nil
}

// keep preserves a Redis dump under another name if necessary. It tries a hard link first, so that the directory is not
// left without a dump, and renames the file if that fails.
func (k *dumpKeeper) keep(dump string) error {
	if _, stamp := inspectDump(dump); stamp == "" || stamp == k.loaded {
		return nil
	}
	for n := 1; k.kept == ""; n++ {
		name := dump + redisDumpSuffix
		if n > maxRedisDumps {
			return fmt.Errorf("there are %d files %s*: move them away", maxRedisDumps, name)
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
