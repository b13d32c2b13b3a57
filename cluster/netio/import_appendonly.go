package netio

import (
	"context"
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
	"duva/persist/rdb"
	"duva/persist/vfs"
)

// A server that starts in the directory of a Redis takes over its append-only files: it turns them into a dump, which it then loads
// like any other. The files do not change. Later starts leave them out, because the directory has a dump or a log of this server.

// redisDumpSuffix is added to the name of Redis's last dump, which the new one would replace.
const redisDumpSuffix = ".redis"

// AppendOnly is a set of append-only files of Redis that the server has to take over.
type AppendOnly struct {
	cfg     *config.Config
	name    string   // of the manifest, or of the only file
	files   []string // in the order in which they are read
	changed time.Time
}

// FindAppendOnly returns the append-only files in the directory of the server, or nil if it has none or starts without them. logged is
// the time at which the server has last used a log of its own there, or zero. A warning is about files that may have newer keys.
func FindAppendOnly(cfg *config.Config, logged time.Time) (a *AppendOnly, warning string, err error) {
	a = &AppendOnly{cfg: cfg}
	err = a.list()
	dump, missing := os.Stat(a.path(cfg.DBFilename))
	own := logged
	if own.IsZero() && missing == nil && ownDump(a.path(cfg.DBFilename)) {
		own = dump.ModTime()
	}
	switch {
	case !own.IsZero() && a.changed.After(own):
		return nil, fmt.Sprintf("Redis has written %s since this server ran here, but the server continues with its own keys; to start with "+
			"those of Redis instead, move %s, super, log and snap away", a.name, cfg.DBFilename), nil
	case !own.IsZero():
		return nil, "", nil
	case a.name == "":
		return nil, a.others(), err
	case !cfg.AppendOnly && missing == nil && !a.changed.After(dump.ModTime()):
		return nil, fmt.Sprintf("the server loads %s, and not %s of Redis, which is older; with appendonly yes it would load that", cfg.DBFilename, a.name), nil
	case err != nil:
		return nil, "", a.fault(a.name, err)
	}
	return a, "", nil
}

func (a *AppendOnly) path(name string) string { return filepath.Join(a.cfg.Dir, name) }

// fault adds the file and a way out to an error.
func (a *AppendOnly) fault(name string, err error) error {
	return fmt.Errorf("cannot take over the append-only files of Redis: %s: %w. No file has changed; to start without these keys, move %s away", name, err, a.name)
}

// list finds the files. Since Redis 7.0 a manifest lists them, and before there was only one.
func (a *AppendOnly) list() error {
	dir, single := a.cfg.AppendDirName, a.cfg.AppendFileName
	a.name = filepath.Join(dir, single+".manifest")
	text, err := os.ReadFile(a.path(a.name))
	if errors.Is(err, fs.ErrNotExist) {
		info, err := os.Stat(a.path(single))
		if a.name = ""; err == nil && info.Mode().IsRegular() {
			a.name, a.files, a.changed = single, []string{single}, info.ModTime()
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
		if a.files = append(a.files, filepath.Join(dir, name)); info.ModTime().After(a.changed) {
			a.changed = info.ModTime()
		}
	}
	return err
}

// others returns a warning about an append-only file that the settings do not name, or "".
func (a *AppendOnly) others() string {
	for _, pattern := range []string{"*.aof", "*/*.incr.aof"} {
		if found, _ := fs.Glob(os.DirFS(a.cfg.Dir), pattern); len(found) > 0 {
			return fmt.Sprintf("the server does not load %s: if it has the keys of your Redis, stop the server with SHUTDOWN NOSAVE, move its "+
				"files away, and start it with the appenddirname and appendfilename of that Redis", found[0])
		}
	}
	return ""
}

// ownDump reports whether a dump is from this server, and not from Redis.
func ownDump(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	for r := rdb.NewReader(f, rdb.Options{}); ; {
		e, err := r.Next()
		if err != nil || e.Kind != rdb.KindAux {
			return false
		}
		if string(e.Key) == node.AuxVersion {
			return true
		}
	}
}

// Check reads all files, and returns the error that TakeOver would return because of them.
func (a *AppendOnly) Check() (warnings []string, err error) {
	_, warnings, err = a.replay(context.Background())
	return append(warnings, "the next start takes over the keys of Redis in "+a.name), err
}

// TakeOver writes the keys of the files as the dump of the server. After an error, or if ctx ends, the next start can do so again.
func (a *AppendOnly) TakeOver(ctx context.Context, log *slog.Logger) error {
	began := time.Now()
	log.Info("reading the append-only files of Redis", "file", a.name)
	keyspace, warnings, err := a.replay(ctx)
	if err != nil {
		return err
	}
	for _, w := range warnings {
		log.Warn(w)
	}
	keys, err := a.writeDump(keyspace)
	if err != nil {
		return fmt.Errorf("cannot write the keys of %s to %s: %w", a.name, a.cfg.DBFilename, err)
	}
	debug.FreeOSMemory() // the server needs the same memory once more
	log.Info("the keys of the append-only files are in the dump; the server does not use or change these files again",
		"file", a.name, "keys", keys, "took", time.Since(began))
	return nil
}

// replay reads all files. As in Redis, only the last one may end within a command.
func (a *AppendOnly) replay(ctx context.Context) (r *importer.Replay, warnings []string, err error) {
	r = importer.NewReplay(a.cfg.Databases, [2]uint64{rand.Uint64(), rand.Uint64()}, time.Now().UnixMilli())
	for i, name := range a.files {
		left, err := a.read(ctx, r, name)
		switch {
		case err != nil:
			return nil, nil, a.fault(name, err)
		case left > 0 && i < len(a.files)-1:
			return nil, nil, a.fault(name, io.ErrUnexpectedEOF)
		case left > 0:
			warnings = append(warnings, fmt.Sprintf("the last %d bytes of %s are left out: Redis has not completed this write", left, name))
		}
	}
	for _, module := range r.Modules {
		warnings = append(warnings, fmt.Sprintf("data of the module %s are left out: modules are not supported", module))
	}
	return r, warnings, nil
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

func (a *AppendOnly) writeDump(r *importer.Replay) (keys int64, err error) {
	disk, name := vfs.OS(a.cfg.Dir), a.cfg.DBFilename
	file, err := vfs.Replace(disk, name)
	if err != nil {
		return 0, err
	}
	keys, err = r.WriteDump(file, node.DumpHeader(time.Now().UnixMilli()))
	if err == nil {
		if err = disk.Rename(name, name+redisDumpSuffix); errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
	}
	if err != nil {
		return 0, errors.Join(err, file.Abort())
	}
	return keys, file.Commit()
}
