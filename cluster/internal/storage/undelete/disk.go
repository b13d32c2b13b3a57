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

	"duva/cluster/internal/storage/datadir"
	"duva/persist/vfs"
)

// Disk protects a running server against a cleaning job or an operator that deletes its files. The server would go on
// with the descriptors that it has, and the loss of all keys would show only at the next start. So Disk, a vfs.Disk of
// the operating system, keeps each such file open, and writes it anew from that descriptor when its name is gone.
//
// Any goroutine may use it. The order of its locks is restoring, then that of a file, then mu, then that of dataDir.
type Disk struct {
	vfs.Disk // dataDir
	dataDir  *dataDir
	top      string // the path of the directory at the start
	log      *slog.Logger

	mu    sync.Mutex       // also held while the name of a protected file changes
	files map[string]*file // nil: the log is closed

	freeing  freeing
	shortage atomic.Pointer[time.Time] // when the process last lacked a descriptor; nil: not within shortageTerm

	restoring sync.Mutex
	unlock    func() error // of lockName; nil: this process does not have that lock
	unlockDir func()       // of a directory that was taken over; the process keeps that lock, as it does the first
	inherited []string     // the vital files that were in that directory, until the repair is complete
	loss      atomic.Pointer[loss]
}

// New returns a Disk for the directory top. diskAt returns the disk below it, at first and after each move.
func New(diskAt func(dir string) vfs.Disk, top string, log *slog.Logger) *Disk {
	h := &dataDir{diskAt: diskAt, log: log, path: top, disk: diskAt(top)}
	return &Disk{Disk: h, dataDir: h, top: top, log: log, unlockDir: func() {}}
}

// vital reports whether a file belongs to the log. Unfinished files and those that were set aside do not.
func vital(name string) bool {
	switch first, _, _ := strings.Cut(name, "/"); first {
	case datadir.Log:
		return path.Ext(name) == ".seg"
	case datadir.Snap:
		return path.Ext(name) == ".rdb"
	}
	return datadir.Find(name).OfLog
}

// protected reports whether a file is restored after a deletion. Those that are not vital return only together with
// others, so an operator can still delete a single mark.
func protected(name string) bool { return vital(name) || datadir.Find(name).OfMember() }

// Free serves vfs.Free.
func (d *Disk) Free() (int64, bool) { return d.freeing.free(d.Disk) }

// find returns a protected file or nil, and reports whether the log is open.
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

// attempts bounds the repetitions of an operation while a deletion goes on. Then it fails as on any disk.
const attempts = 5

// retry repeats an operation in a directory that fails because of a deletion.
func (d *Disk) retry(dir string, operation func() error) error {
	err := d.withDescriptors(operation)
	for n := 1; n < attempts && errors.Is(err, fs.ErrNotExist) && d.restore(); n++ {
		_ = d.Disk.MakeDir(dir) // the operation reports a failure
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

// openPlain opens a file without a handle that follows it to a copy.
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

// holdOpen opens the file that has the name present, and will be known by name.
func (d *Disk) holdOpen(present, name string) (*file, error) {
	content, err := d.openPlain(present, vfs.Read)
	if err != nil {
		return nil, err
	}
	return &file{name: name, content: content}, nil
}

// keep adds a file that has its name already.
func (d *Disk) keep(f *file) {
	d.mu.Lock()
	unused := d.put(f.name, f)
	d.mu.Unlock()
	unused.release()
	d.adjust(f)
}

// put gives a name to a file, or to none if f is nil. The caller holds mu, and afterwards releases the result.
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

// Rename implements vfs.Disk. The file must not change afterwards through a handle that is open already.
func (d *Disk) Rename(from, to string) error {
	switch f, open := d.find(from); {
	case f != nil:
		if d.lost(f) { // an outdated copy may have its name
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

// Remove implements vfs.Disk. It is no error if somebody else has deleted a protected file first.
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
