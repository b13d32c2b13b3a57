package undelete

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
	"time"

	"duva/persist/vfs"
)

// Clients may use up nearly all of the process's file descriptors, and the server exits if the log cannot open a file.
// So when descriptors run out, the Disk closes its own for shortageDuration. During that time it still detects a
// deletion, but cannot undo it.
const shortageDuration = 10 * time.Minute

var errContentNotKept = errors.New(
	"the server was at its open file limit, so it no longer has the contents: take a backup")

// inodeOnly replaces file.content during a shortage. It remembers only the file's inode.
type inodeOnly struct {
	vfs.File // nil, because nothing writes to file.content
	info     fs.FileInfo
}

func (l inodeOnly) Stat() (fs.FileInfo, error)      { return l.info, nil }
func (inodeOnly) ReadAt([]byte, int64) (int, error) { return 0, errContentNotKept }
func (inodeOnly) Size() (int64, error)              { return 0, errContentNotKept }
func (inodeOnly) Close() error                      { return nil }

// withDescriptors runs an operation, and retries it once if it ran out of descriptors. The caller must not hold any
// file.mu.
func (d *Disk) withDescriptors(operation func() error) error {
	if err := operation(); !errors.Is(err, syscall.EMFILE) {
		return err
	}
	d.beginShortage()
	return operation()
}

// beginShortage starts or extends a descriptor shortage.
func (d *Disk) beginShortage() {
	if d.shortage.Swap(new(time.Now())) == nil {
		d.log.Warn("the open file limit was reached, so for a while deleted write-ahead log files cannot be "+
			"recreated: raise the limit, or lower maxclients", "for", shortageDuration)
	}
	for _, f := range d.all() {
		d.adjust(f)
	}
}

// reviewShortage ends a shortage after shortageDuration. It starts one if no descriptor is left, since sockets need
// them too.
func (d *Disk) reviewShortage(now time.Time) {
	d.restoring.Lock()
	defer d.restoring.Unlock()
	since := d.shortage.Load()
	if since != nil && now.Sub(*since) > shortageDuration && d.shortage.CompareAndSwap(since, nil) {
		for _, f := range d.all() {
			d.adjust(f)
		}
	}
	if probe, err := os.Open(os.DevNull); err == nil {
		_ = probe.Close() // nothing was written
	} else if errors.Is(err, syscall.EMFILE) {
		d.beginShortage()
	}
}

// adjust closes f's descriptor during a shortage, and reopens it afterwards. It leaves a deleted file alone.
func (d *Disk) adjust(f *file) {
	f.mu.Lock()
	defer f.mu.Unlock()
	content, needed := f.content.(inode)
	_, isInodeOnly := content.(inodeOnly)
	switch short := d.shortage.Load() != nil; {
	case !needed, short == isInodeOnly, f.displaced(d.dataDir):
	case short:
		if info, err := content.Stat(); err == nil {
			_ = f.content.Close() // nothing was written
			f.content = inodeOnly{info: info}
		}
	default:
		if opened, err := d.Disk.Open(f.name, vfs.Read); err == nil {
			f.content = opened
		}
	}
}
