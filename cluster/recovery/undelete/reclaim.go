package undelete

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"

	"duva/persist"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

var errForeign = errors.New("it contains the write-ahead log of another server, or of another run of this one: move " +
	"that away")

// reclaim locks the directory again, or takes over a new one if it is gone. If that fails, all operations fail.
func (d *Disk) reclaim() (err error) {
	_ = d.releaseLock() // the lock file has probably been deleted
	at := d.dataDir.locate()
	if at.gone {
		if _, err := os.Stat(at.path); err != nil {
			at.path = d.top // the next startup will look there
		}
		err = d.takeOver(at.path)
	} else {
		err = d.lockLog(at.disk, func(name string) bool {
			f, _ := d.find(name)
			return f != nil && d.lost(f)
		})
	}
	if err == nil {
		err = d.dataDir.bind(at.path)
	}
	if err != nil {
		d.dataDir.bar()
		return errors.Join(fmt.Errorf("take the directory %s back: %w", at.path, err), d.releaseLock())
	}
	return nil
}

// takeOver creates dir if necessary, and locks it. It fails if dir holds a log other than a copy of ours.
func (d *Disk) takeOver(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	d.unlockDir()
	disk := vfs.OS(dir)
	switch unlock, err := disk.Lock("."); { // as at startup, tolerate a lack of lock support
	case errors.Is(err, vfs.ErrLocked):
		return err
	case err == nil:
		d.unlockDir = func() { _ = unlock() } // fails only if called twice
	}
	if err := d.lockLog(disk, func(string) bool { return true }); err != nil {
		d.unlockDir()
		return err
	}
	d.inherited = nil
	for _, name := range namesIn(disk, ".") {
		if vital(name) {
			d.inherited = append(d.inherited, name)
		} else if unfinished, _ := path.Match("*.[0-9]*.tmp", path.Base(name)); unfinished {
			// This is a partial copy of a temporary file. The writer of the original must not rename it into place.
			_ = disk.RemoveAbandoned(name)
		}
	}
	return nil
}

// lockLog takes the log's lock, unless the log on disk belongs to another server. The isExternal callback reports
// whether a file was put there by someone other than this process. An external superblock must be a copy of ours. If
// there is no superblock, none of the log's files may be external.
func (d *Disk) lockLog(disk vfs.Disk, isExternal func(name string) bool) error {
	super, err := disk.Open(datadir.Super, vfs.Read)
	switch {
	case err == nil:
		defer super.Close()
		if isExternal(datadir.Super) && !d.isOwnSuperblock(super) {
			return errForeign
		}
	case !errors.Is(err, fs.ErrNotExist):
		return err
	case slices.ContainsFunc(namesIn(disk, "."), func(name string) bool {
		// A deletion may still be in progress, so check that the listed file is still there.
		return vital(name) && isExternal(name) && !isMissing(disk, name)
	}):
		return errForeign
	}
	d.unlock, err = disk.Lock(lockName)
	return err
}

// isOwnSuperblock reports whether super is a copy of the open log's superblock that no other server has started from.
func (d *Disk) isOwnSuperblock(super vfs.File) bool {
	own, _ := d.find(datadir.Super)
	if own == nil {
		return false
	}
	own.mu.RLock()
	defer own.mu.RUnlock()
	return own.content != nil && persist.SameLife(own.content, super)
}

// dropOutdated deletes files that the server had already removed, but that came back with a copy of the directory.
func (d *Disk) dropOutdated() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, name := range d.inherited {
		if d.files[name] == nil {
			if err := vfs.Erase(d.Disk, name); err != nil {
				return err
			}
		}
	}
	d.inherited = nil
	return nil
}
