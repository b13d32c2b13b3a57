package recovery

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"duva/cluster/recovery/crashloop"
	"duva/cluster/replica"
	"duva/persist"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

// directory is a stopped server's data directory.
type directory struct {
	path     string
	disk     vfs.Disk
	unlock   func() error
	archive  *persist.Archive // nil if the keys are in the server's RDB file
	suspects []crashloop.Note
}

// openDirectories opens the directories that contain readable keys. It fails if there are none.
func (r *recovery) openDirectories(paths []string) error {
	var seen []fs.FileInfo
	for _, path := range paths {
		info, err := os.Stat(path)
		switch {
		case err != nil:
			return fmt.Errorf("--from: %w", err)
		case !info.IsDir():
			return fmt.Errorf("--from: %s is a file: specify the server's data directory (its dir setting)", path)
		case slices.ContainsFunc(seen, func(other fs.FileInfo) bool { return os.SameFile(info, other) }):
			continue
		}
		seen = append(seen, info)
		if err := r.openDirectory(path); err != nil {
			return err
		}
	}
	if len(r.dirs) == 0 {
		return fmt.Errorf("no readable keys were found: %s", strings.Join(r.problems, "; "))
	}
	return nil
}

func (r *recovery) openDirectory(path string) (err error) {
	r.progress.begin("reading " + path)
	d := &directory{path: path, disk: vfs.OS(path)}
	d.unlock, err = d.disk.Lock(".") // like the server, tolerate a file system without locks
	if errors.Is(err, vfs.ErrLocked) {
		return fmt.Errorf("a server is running in %s: stop it first", path)
	}
	if err := r.CheckLevel(path, d.disk); err != nil {
		d.close()
		return err
	}
	if err := d.open(r.Config.DBFilename); err != nil {
		d.close()
		r.problem("%s cannot be used: %v", path, err)
		return nil
	}
	r.dirs = append(r.dirs, d)
	if first := r.dirs[0]; d != first && !d.belongsWith(first) {
		return fmt.Errorf("%s and %s belong to different clusters or servers: recover them separately", first.path,
			path)
	}
	if d.archive == nil {
		return nil
	}
	for _, damage := range d.archive.Damages {
		r.problem("%s has a damaged file: %v", path, damage)
	}
	r.flushes = append(r.flushes, d.archive.Kept...)
	for _, note := range d.suspects {
		if note.Time < r.until {
			r.progress.begin(fmt.Sprintf("an earlier startup died while applying %s: if this command dies too, run "+
				"it again with --until %s",
				note.Commands, FormatTime(note.Time)))
		}
	}
	return nil
}

// open finds the files that the server would load its keys from at startup.
func (d *directory) open(dump string) error {
	archive, err := replica.Inspect(d.disk)
	switch {
	case err == nil && d.usesLog(archive):
		d.archive, d.suspects = archive, crashloop.Suspects(d.disk)
		return nil
	case err == nil:
		archive.Close()
	case !errors.Is(err, fs.ErrNotExist) && !d.has(datadir.Handover):
		return err
	}
	if d.has(dump) {
		return nil
	}
	if info, err := d.disk.Stat(datadir.Subfolder); err == nil && info.Dir {
		return fmt.Errorf("it looks like a node's folder, not its data directory: use --from %s",
			quoted(filepath.Join(d.path, datadir.Subfolder)))
	}
	return fmt.Errorf("it contains neither a write-ahead log with keys nor %s: point --from at the server's "+
		"data directory, or set --dbfilename", dump)
}

// usesLog reports whether the log supersedes the RDB file. A cluster node's log always does. A standalone server's log
// does if it has a snapshot or is damaged, unless the server was deleting it.
func (d *directory) usesLog(a *persist.Archive) bool {
	if a.Identity.Shards != 0 {
		return true
	}
	snapshotted := slices.ContainsFunc(a.Strands, func(s *persist.Strand) bool { return len(s.Snapshots) > 0 })
	return !d.has(datadir.Handover) && (snapshotted || len(a.Damages) > 0)
}

func (d *directory) has(name string) bool {
	_, err := d.disk.Stat(name)
	return err == nil
}

func (d *directory) belongsWith(other *directory) bool {
	return d.archive != nil && other.archive != nil && d.archive.Identity.Repl == other.archive.Identity.Repl
}

func (d *directory) close() {
	if d.archive != nil {
		d.archive.Close()
	}
	if d.unlock != nil {
		_ = d.unlock() // the lock is released at process exit anyway
	}
}

func (r *recovery) closeDirectories() {
	for _, d := range r.dirs {
		d.close()
	}
}
