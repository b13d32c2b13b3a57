package undelete

import (
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"duva/persist/datadir"
	"duva/persist/vfs"
)

// Disk protects a running server from a cleanup job or an operator that deletes its files. Without it, the server would
// carry on with its open descriptors, and the loss of all keys would only show at the next startup. Disk is an
// OS-backed vfs.Disk that keeps each important file open, and recreates the file from that descriptor if it is deleted.
//
// Disk is safe for concurrent use. The lock order is restoring, file.mu, mu, dataDir.mu.
type Disk struct {
	vfs.Disk // the same value as dataDir
	dataDir  *dataDir
	top      string // the directory's path at startup
	log      *slog.Logger

	mu    sync.Mutex       // also held while a protected file is renamed
	files map[string]*file // nil while the log is closed

	freeing  freeing
	shortage atomic.Pointer[time.Time] // when the process last ran out of descriptors; nil after shortageDuration

	restoring sync.Mutex
	unlock    func() error // releases lockName; nil if this process doesn't hold that lock
	unlockDir func()       // undoes takeOver's directory lock, which is normally held until exit
	inherited []string     // the log files that takeOver found; cleared by dropOutdated
	loss      atomic.Pointer[loss]
}

// New returns a Disk for the directory top. diskAt returns the underlying disk for a path, and is called initially and
// after each move.
func New(diskAt func(dir string) vfs.Disk, top string, log *slog.Logger) *Disk {
	h := &dataDir{diskAt: diskAt, log: log, path: top, disk: diskAt(top)}
	return &Disk{Disk: h, dataDir: h, top: top, log: log, unlockDir: func() {}}
}

// vital reports whether a file is part of the log. Unfinished and set-aside files are not.
func vital(name string) bool {
	switch first, _, _ := strings.Cut(name, "/"); first {
	case datadir.Log:
		return path.Ext(name) == ".seg"
	case datadir.Snap:
		return path.Ext(name) == ".rdb"
	}
	return datadir.Find(name).OfLog
}

// protected reports whether a file is restored after being deleted. A non-vital file is restored only if a vital file
// or the lock file is missing too, so an operator can still delete a single marker file.
func protected(name string) bool { return vital(name) || datadir.Find(name).OfMember() }

// Free returns the free space on the disk, for vfs.Free.
func (d *Disk) Free() (int64, bool) { return d.freeing.free(d.Disk) }

// find returns the protected file with the given name, or nil, and reports whether the log is open.
func (d *Disk) find(name string) (f *file, open bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.files[name], d.files != nil
}

// all returns the protected files.
func (d *Disk) all() []*file {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Collect(maps.Values(d.files))
}

// attempts limits how often an operation is tried while files are being deleted. After that, it fails as on any disk.
const attempts = 5

// retry runs an operation in dir. If the operation fails because of a deletion, it restores the files and tries again.
func (d *Disk) retry(dir string, operation func() error) error {
	err := d.withDescriptors(operation)
	for n := 1; n < attempts && errors.Is(err, fs.ErrNotExist) && d.restore(); n++ {
		_ = d.Disk.MakeDir(dir) // if this fails, so does the operation
		err = d.withDescriptors(operation)
	}
	return err
}

// Open implements vfs.Disk.
func (d *Disk) Open(name string, mode vfs.Mode) (opened vfs.File, err error) {
	f, open := d.find(name)
	creates := mode == vfs.Create && open && vital(name)
	if !creates && (f == nil || !vital(name)) {
		return d.openPlain(name, mode)
	}
	err = d.retry(path.Dir(name), func() error {
		if creates {
			opened, err = d.create(name)
		} else {
			opened, err = f.open(d.dataDir, mode)
		}
		return err
	})
	return opened, err
}

// openPlain opens a file without wrapping it in a handle, so it does not follow the file to a restored copy.
func (d *Disk) openPlain(name string, mode vfs.Mode) (opened vfs.File, err error) {
	err = d.withDescriptors(func() error {
		opened, err = d.Disk.Open(name, mode)
		return err
	})
	return opened, err
}

// List implements vfs.Disk.
func (d *Disk) List(dir string) (files []vfs.Info, err error) {
	err = d.withDescriptors(func() error {
		files, err = d.Disk.List(dir)
		return err
	})
	return files, err
}

// OpenNew implements vfs.Disk.
func (d *Disk) OpenNew(name, model string) (created vfs.File, err error) {
	err = d.retry(".", func() error {
		created, err = d.Disk.OpenNew(name, model)
		return err
	})
	return created, err
}

// MakeDir implements vfs.Disk.
func (d *Disk) MakeDir(dir string) error {
	return d.retry(".", func() error { return d.Disk.MakeDir(dir) })
}

// create creates a protected file.
func (d *Disk) create(name string) (vfs.File, error) {
	created, err := d.Disk.Open(name, vfs.Create)
	if err != nil {
		return nil, err
	}
	f, err := d.holdOpen(name, name)
	if err != nil {
		return nil, errors.Join(err, created.Close())
	}
	h := f.adopt(created, vfs.Write)
	d.keep(f)
	return h, nil
}

// holdOpen opens the file at currentName, so that it can be protected under name. The two differ before a rename.
func (d *Disk) holdOpen(currentName, name string) (*file, error) {
	content, err := d.openPlain(currentName, vfs.Read)
	if err != nil {
		return nil, err
	}
	return &file{name: name, content: content}, nil
}

// keep starts protecting a file that already exists under its name.
func (d *Disk) keep(f *file) {
	d.mu.Lock()
	unused := d.put(f.name, f)
	d.mu.Unlock()
	unused.release()
	d.adjust(f)
}

// put maps name to f, or unmaps it if f is nil. The caller must hold mu, and release the result after unlocking.
func (d *Disk) put(name string, f *file) (unused *file) {
	if d.files == nil {
		return f
	}
	unused = d.files[name]
	delete(d.files, name)
	if f != nil {
		d.files[name] = f
	}
	return unused
}

// Rename implements vfs.Disk. Afterwards, the file must not be modified through a handle opened before the rename.
func (d *Disk) Rename(from, to string) error {
	switch f, open := d.find(from); {
	case f != nil:
		if d.lost(f) { // its name may now refer to an outdated copy
			d.restore()
		}
		return d.retry(path.Dir(from), func() error { return d.rename(from, to) })
	case open && protected(to):
		return d.rename(from, to)
	}
	return d.Disk.Rename(from, to)
}

func (d *Disk) rename(from, to string) (err error) {
	var source, target *file
	if protected(to) {
		target, err = d.holdOpen(from, to)
		if err != nil {
			return err
		}
	}
	d.mu.Lock()
	err = d.Disk.Rename(from, to)
	if err == nil {
		source, target = d.put(from, nil), d.put(to, target)
	}
	d.mu.Unlock()
	source.release()
	target.release()
	if f, _ := d.find(to); f != nil {
		d.adjust(f)
	}
	return err
}

// Remove implements vfs.Disk. It is not an error if someone else has already deleted a protected file.
func (d *Disk) Remove(name string) error {
	d.mu.Lock()
	f := d.put(name, nil)
	d.mu.Unlock()
	if f != nil {
		defer func() { d.freeing.add(d.Disk, f.detach()) }()
	}
	err := d.Disk.Remove(name)
	if f != nil && errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// Stat implements vfs.Disk.
func (d *Disk) Stat(name string) (info vfs.Info, err error) {
	if f, _ := d.find(name); f == nil {
		return d.Disk.Stat(name)
	}
	err = d.retry(path.Dir(name), func() error {
		info, err = d.Disk.Stat(name)
		return err
	})
	return info, err
}

// SyncDir implements vfs.Disk.
func (d *Disk) SyncDir(dir string) error {
	return d.retry(dir, func() error { return d.Disk.SyncDir(dir) })
}
