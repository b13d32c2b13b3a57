package importio

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"

	"duva/cluster/importer"
	"duva/cluster/node"
	"duva/config"
	"duva/persist/datadir"
	"duva/persist/rdb"
	"duva/persist/vfs"
)

// A server that starts in a Redis data directory takes over the append-only files there. It converts them to a dump,
// which it then loads as usual. The files are not modified, and takenFile records them so that later startups don't
// load them again.

// AppendOnly is a set of Redis append-only files that the server needs to take over.
type AppendOnly struct {
	cfg     *config.Config
	name    string   // path of the manifest, or of the single file
	files   []string // in replay order
	changed time.Time
	stamp   string // hash of the files' names and stamps; see stampOf
	sizes   string // hash of their names and sizes, which is the stamp that releases before 2.0.0 recorded
}

// FindAppendOnly returns the append-only files in the server's directory, or nil if there are none or the server will
// not load them. The argument logged says whether the directory has a write-ahead log with the server's keys. The
// warnings describe files that the server ignores.
func FindAppendOnly(cfg *config.Config, logged bool) (a *AppendOnly, warnings []string, err error) {
	a = &AppendOnly{cfg: cfg}
	err = a.list()
	dump, dumpErr := os.Stat(a.path(cfg.DBFilename))
	own, _ := inspectDump(a.path(cfg.DBFilename))
	own = own || logged
	var warning string
	switch {
	case own: // see checkRivals
		return nil, nil, nil
	case a.name == "":
		return nil, a.others(), nil
	case a.isTaken(readTaken(cfg.Dir)):
		warning = fmt.Sprintf("the server does not load %s again, because it has taken over these keys before; to return to them, stop it and "+
			"move %s, %s and %s away", a.name, takenFile, cfg.DBFilename, datadir.LogFiles())
	case !cfg.AppendOnly && dumpErr == nil && !a.changed.After(dump.ModTime()):
		warning = fmt.Sprintf(
			"the server loads %s, and not %s of Redis, which is older; with appendonly yes it would load that",
			cfg.DBFilename, a.name)
	case err != nil:
		return nil, nil, a.wrapError(a.name, err)
	default:
		return a, nil, nil
	}
	return nil, []string{warning}, nil
}

// isTaken reports whether an earlier startup took over these files.
func (a *AppendOnly) isTaken(t taken) bool {
	return t.appendOnly != "" && (t.appendOnly == a.stamp || t.appendOnly == a.sizes)
}

func (a *AppendOnly) path(name string) string { return filepath.Join(a.cfg.Dir, name) }

// wrapError adds the file name and a workaround to err.
func (a *AppendOnly) wrapError(name string, err error) error {
	return fmt.Errorf("cannot take over the append-only files of Redis: %s: %w. No file has changed; to start without these keys, move %s away", name, err, a.name)
}

// list finds the files. Since Redis 7.0, a manifest lists them. Earlier versions have a single file.
func (a *AppendOnly) list() error {
	dir, single := a.cfg.AppendDirName, a.cfg.AppendFileName
	a.name = filepath.Join(dir, single+".manifest")
	text, err := os.ReadFile(a.path(a.name))
	if errors.Is(err, fs.ErrNotExist) {
		info, err := os.Stat(a.path(single))
		if a.name = ""; err == nil && info.Mode().IsRegular() {
			a.name = single
			a.add(single, info)
		}
		return nil
	}
	if err != nil {
		return err
	}
	names, err := importer.ParseManifest(string(text))
	for _, name := range names {
		info, err := os.Stat(a.path(filepath.Join(dir, name)))
		if err != nil {
			return err
		}
		a.add(filepath.Join(dir, name), info)
	}
	return err
}

// add appends a file to the set, and updates the stamp and modification time.
func (a *AppendOnly) add(name string, info fs.FileInfo) {
	a.files = append(a.files, name)
	a.stamp = fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s %q %s", a.stamp, name, stampOf(a.path(name)))))
	a.sizes = fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s %q %d", a.sizes, name, info.Size())))
	if info.ModTime().After(a.changed) {
		a.changed = info.ModTime()
	}
}

// others returns a warning if the directory has an append-only file under a name other than the configured one.
func (a *AppendOnly) others() []string {
	for _, pattern := range []string{"*.aof", "*/*.incr.aof"} {
		if found, _ := fs.Glob(os.DirFS(a.cfg.Dir), pattern); len(found) > 0 {
			return []string{fmt.Sprintf("the server does not load %s: if it has the keys of your Redis, stop the server with SHUTDOWN NOSAVE, move its "+
				"files away, and start it with the appenddirname and appendfilename of that Redis", found[0])}
		}
	}
	return nil
}

// Check reads all the files without converting them, and returns any error that their contents would cause in TakeOver.
func (a *AppendOnly) Check() (warnings []string, err error) {
	var lost lossList
	_, warnings, err = a.replay(context.Background(), lost.add)
	warnings = append(warnings, lost.warnings()...)
	return append(warnings, "the next start takes over the keys of Redis in "+a.name), err
}

// TakeOver writes the keys in the files to the server's dump. If it fails or ctx is canceled, the next startup can try
// again.
func (a *AppendOnly) TakeOver(ctx context.Context, log *slog.Logger) error {
	began := time.Now()
	log.Info("converting the Redis AOF", "file", a.name)
	keyspace, warnings, err := a.replay(ctx, logLosses(log))
	if err != nil {
		return err
	}
	for _, w := range warnings {
		log.Warn(w)
	}
	keys, err := a.writeDump(keyspace, log)
	if err == nil {
		err = taken{appendOnly: a.stamp}.write(a.cfg.Dir)
	}
	if err != nil {
		return fmt.Errorf("cannot write the keys of %s to %s: %w", a.name, a.cfg.DBFilename, err)
	}
	debug.FreeOSMemory() // loading the dump will need the same memory again
	log.Info("converted the Redis AOF to an RDB file; the AOF will not be read or changed again",
		"file", a.name, "keys", keys, "took", time.Since(began))
	return nil
}

// replay reads all the files. As in Redis, only the last one may end in the middle of a command.
func (a *AppendOnly) replay(ctx context.Context,
	report func(*rdb.Loss)) (r *importer.Replay, warnings []string, err error) {
	r = importer.NewReplay(a.cfg.Databases, [2]uint64{rand.Uint64(), rand.Uint64()}, time.Now().UnixMilli())
	r.Losses = lossesFor(a.cfg, report)
	r.SetTypeSettings(a.cfg.TypeSettings())
	for i, name := range a.files {
		left, err := a.read(ctx, r, name)
		switch {
		case err != nil:
			return nil, nil, a.wrapError(name, err)
		case left > 0 && i < len(a.files)-1:
			return nil, nil, a.wrapError(name, io.ErrUnexpectedEOF)
		case left > 0 && !a.cfg.AOFLoadTruncated:
			return nil, nil, a.wrapError(name, errors.New("its last write is incomplete, and aof-load-truncated is no"))
		case left > 0:
			warnings = append(warnings, fmt.Sprintf("the last %d bytes of %s are left out: Redis has not completed "+
				"this write", left, name))
		}
	}
	if err := checkDatabase(a.cfg, r.LastDatabase()); err != nil {
		return nil, nil, a.wrapError(a.name, err)
	}
	return r, append(warnings, r.Warnings()...), nil
}

func (a *AppendOnly) read(ctx context.Context, r *importer.Replay, name string) (left int64, err error) {
	f, err := os.Open(a.path(name))
	if err != nil {
		return 0, err
	}
	defer f.Close()
	defer context.AfterFunc(ctx, func() { _ = f.Close() })()
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	left, err = r.Read(f, info.Size())
	if ctx.Err() != nil {
		return 0, context.Cause(ctx)
	}
	return left, err
}

func (a *AppendOnly) writeDump(r *importer.Replay, log *slog.Logger) (keys int64, err error) {
	file, err := vfs.Replace(keepRedisDumps(a.cfg, "", log), a.cfg.DBFilename)
	if err != nil {
		return 0, err
	}
	keys, err = r.WriteDump(file, node.DumpHeader(time.Now().UnixMilli()))
	if err != nil {
		return 0, errors.Join(err, file.Abort())
	}
	return keys, file.Commit()
}
