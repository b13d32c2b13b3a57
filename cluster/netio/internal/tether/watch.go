package tether

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"duva/cluster/internal/datadir"
)

const (
	lockName    = "lock" // package persist holds it while the log is open
	watchPeriod = time.Second
	lossTerm    = 10 * time.Minute // for which Loss tells of a deletion
)

// loss is the latest deletion.
type loss struct {
	at  time.Time
	err error // nil: all files are back
}

// Loss reports whether files were deleted within the last 10 minutes. If some are still missing, err is the reason.
func (d *Disk) Loss() (deleted bool, err error) {
	l := d.loss.Load()
	if l == nil || time.Since(l.at) > lossTerm {
		return false, nil
	}
	return true, l.err
}

// Lock implements vfs.Disk. The lock of the log tethers the files until unlock, which restores them a last time.
func (d *Disk) Lock(name string) (unlock func() error, err error) {
	unlock, err = d.Disk.Lock(name)
	if err != nil || name != lockName || runtime.GOOS == "windows" { // there an open file may keep its name in use
		return unlock, err
	}
	d.restoring.Lock()
	defer d.restoring.Unlock()
	d.mu.Lock()
	d.unlock, d.files = unlock, map[string]*file{}
	d.mu.Unlock()
	d.tetherAll(".")
	stop := make(chan struct{})
	go d.watch(stop)
	return sync.OnceValue(func() error {
		close(stop)
		d.restore()
		return d.releaseAll()
	}), nil
}

// tetherAll tethers the existing files below a directory. The log reports those that it needs and cannot read.
func (d *Disk) tetherAll(dir string) {
	all, _ := d.Disk.List(dir)
	for _, info := range all {
		switch name := path.Join(dir, info.Name); {
		case name == datadir.Log || name == datadir.Snap || dir == datadir.Snap && info.Dir:
			d.tetherAll(name)
		case !info.Dir && tethered(name):
			if f, err := d.tether(name, name); err == nil {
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
		case <-ticker.C:
			d.restore()
		case <-stop:
			return
		}
	}
}

// restore stores the deleted files anew. It reports whether the directory belongs to an open log of this process.
func (d *Disk) restore() (owned bool) {
	d.restoring.Lock()
	defer d.restoring.Unlock()
	if _, open := d.find(lockName); !open {
		return false
	}
	missing := d.missing()
	_, failed := d.Loss()
	if failed == nil && !d.lacks(lockName) && !slices.ContainsFunc(missing, func(f *file) bool { return vital(f.name) }) {
		return true
	}
	if failed == nil {
		d.log.Error("files of the log were deleted, so the server stores them anew: keep cleaning jobs out of dir",
			"dir", d.top, "files", len(missing))
	}
	err := d.lockAgain()
	for i := 0; i < len(missing) && d.unlock != nil; i++ {
		err = cmp.Or(err, d.store(missing[i]))
	}
	d.loss.Store(&loss{time.Now(), err})
	if err == nil {
		d.log.Info("the deleted files are stored anew")
	} else if failed == nil {
		d.log.Error("the deleted files cannot be stored anew, so a restart would lose keys; the server tries again",
			"error", err)
	}
	return d.unlock != nil
}

// missing returns the deleted files. The superblock precedes the segments, so a start after a crash misses them.
func (d *Disk) missing() []*file {
	d.mu.Lock()
	all := slices.Collect(maps.Values(d.files))
	d.mu.Unlock()
	all = slices.DeleteFunc(all, func(f *file) bool {
		lacking := d.lacks(f.name)
		present, _ := d.find(f.name) // afterwards, because the server may have removed it meanwhile
		return !lacking || present != f
	})
	slices.SortFunc(all, func(a, b *file) int { // the top directory, then the segments, then the snapshots
		return cmp.Or(strings.Count(a.name, "/")-strings.Count(b.name, "/"), strings.Compare(a.name, b.name))
	})
	return all
}

func (d *Disk) lacks(name string) bool {
	_, err := d.Disk.Stat(name)
	return errors.Is(err, fs.ErrNotExist)
}

// lockAgain locks the directory, which another server may have found empty. It creates it if necessary.
func (d *Disk) lockAgain() error {
	_ = d.releaseLock() // its file is probably deleted
	err := os.MkdirAll(d.top, 0o700)
	if err == nil {
		d.unlock, err = d.Disk.Lock(lockName)
	}
	if err != nil {
		return fmt.Errorf("take the directory back: %w", err)
	}
	return nil
}
