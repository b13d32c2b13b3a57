package undelete

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"duva/persist/datadir"
	"duva/persist/vfs"
)

const (
	lockName     = "lock" // package persist holds this lock while the log is open
	watchPeriod  = time.Second
	lossDuration = 10 * time.Minute // how long Loss keeps reporting a deletion
)

// loss describes the most recent deletion.
type loss struct {
	at  time.Time
	err error // nil if all files were restored
}

// Loss reports whether files were deleted within the last 10 minutes. If some are still missing, err is the reason.
func (d *Disk) Loss() (deleted bool, err error) {
	l := d.loss.Load()
	if l == nil || time.Since(l.at) > lossDuration {
		return false, nil
	}
	return true, l.err
}

// Lock implements vfs.Disk. Taking the log's lock starts protecting the files. Unlocking restores them one last time,
// and then closes them.
func (d *Disk) Lock(name string) (unlock func() error, err error) {
	unlock, err = d.Disk.Lock(name)
	// Nothing is protected on Windows, where an open file may keep its name in use after being deleted.
	if err != nil || name != lockName || runtime.GOOS == "windows" {
		return unlock, err
	}
	d.restoring.Lock()
	defer d.restoring.Unlock()
	if err := d.dataDir.bind(d.dataDir.locate().path); err != nil {
		return nil, errors.Join(err, unlock())
	}
	d.mu.Lock()
	d.unlock, d.files = unlock, map[string]*file{}
	d.mu.Unlock()
	d.holdAllOpen()
	stop := make(chan struct{})
	go d.watch(stop)
	return sync.OnceValue(func() error {
		close(stop)
		d.restore()
		return d.releaseAll()
	}), nil
}

// namesIn lists the files in dir, including those in the log's subdirectories.
func namesIn(disk vfs.Disk, dir string) (names []string) {
	all, _ := disk.List(dir)
	for _, info := range all {
		switch name := path.Join(dir, info.Name); {
		case name == datadir.Log || name == datadir.Snap || dir == datadir.Snap && info.Dir:
			names = append(names, namesIn(disk, name)...)
		case !info.Dir:
			names = append(names, name)
		}
	}
	return names
}

// holdAllOpen opens all existing protected files. It ignores errors, since the log reports any file that it needs but
// cannot read.
func (d *Disk) holdAllOpen() {
	for _, name := range namesIn(d.Disk, ".") {
		if protected(name) {
			if f, err := d.holdOpen(name, name); err == nil {
				d.keep(f)
			}
		}
	}
}

// releaseAll releases the files and the lock.
func (d *Disk) releaseAll() error {
	d.restoring.Lock()
	defer d.restoring.Unlock()
	d.mu.Lock()
	files := d.files
	d.files = nil
	d.mu.Unlock()
	for _, f := range files {
		f.release()
	}
	d.dataDir.leave()
	return d.releaseLock()
}

func (d *Disk) releaseLock() (err error) {
	if d.unlock != nil {
		err, d.unlock = d.unlock(), nil
	}
	return err
}

func (d *Disk) watch(stop <-chan struct{}) {
	ticker := time.NewTicker(watchPeriod)
	defer ticker.Stop()
	for {
		select {
		case now := <-ticker.C:
			d.reviewShortage(now)
			d.restore()
		case <-stop:
			return
		}
	}
}

// restore recreates the deleted files. It reports whether the directory belongs to this process's open log.
func (d *Disk) restore() (owned bool) {
	d.restoring.Lock()
	defer d.restoring.Unlock()
	if _, open := d.find(lockName); !open {
		return false
	}
	missing := d.missing()
	_, failed := d.Loss()
	harmed := isMissing(d.Disk, lockName) || slices.ContainsFunc(missing, func(f *file) bool { return vital(f.name) })
	if failed == nil && !harmed {
		return true
	}
	if failed == nil {
		d.log.Error("write-ahead log files were deleted; recreating them: keep cleanup jobs out of dir",
			"dir", d.dataDir.locate().path, "files", len(missing))
	}
	err := d.reclaim()
	missing = d.missing() // check again, because the directory may have changed
	for i := 0; i < len(missing) && d.unlock != nil; i++ {
		err = cmp.Or(err, d.store(missing[i]))
	}
	if err == nil {
		err = d.dropOutdated()
	}
	d.loss.Store(&loss{time.Now(), err})
	if err == nil {
		d.log.Info("recreated the deleted files")
	} else if failed == nil {
		d.log.Error("cannot recreate the deleted files, so a restart would lose keys; retrying",
			"error", err)
	}
	return d.unlock != nil
}

// missing returns the lost files. The superblock sorts before the segments, so that after a crash partway through the
// restore, startup notices that segments are missing.
func (d *Disk) missing() []*file {
	all := slices.DeleteFunc(d.all(), func(f *file) bool { return !d.lost(f) })
	slices.SortFunc(all, func(a, b *file) int { // the top directory, then the segments, then the snapshots
		return cmp.Or(strings.Count(a.name, "/")-strings.Count(b.name, "/"), strings.Compare(a.name, b.name))
	})
	return all
}

// lost reports whether someone else has deleted or replaced a file.
func (d *Disk) lost(f *file) bool {
	f.mu.RLock()
	displaced := f.displaced(d.dataDir)
	f.mu.RUnlock()
	present, _ := d.find(f.name) // check last, because the server itself may have just removed it
	return displaced && present == f
}

func isMissing(disk vfs.Disk, name string) bool {
	_, err := disk.Stat(name)
	return errors.Is(err, fs.ErrNotExist)
}
