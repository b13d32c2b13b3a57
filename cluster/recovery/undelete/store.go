package undelete

import (
	"errors"
	"fmt"
	"io"
	"path"

	"duva/persist/datadir"
	"duva/persist/vfs"
)

// copyBytes is how much is written between syncs, so that the log never waits long for the disk.
const copyBytes = 4 << 20

// store recreates a deleted file from its descriptor, and switches its handles to the copy.
func (d *Disk) store(f *file) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.content == nil {
		return nil
	}
	temporary := f.name + ".0.tmp" // cannot collide with vfs.Replace, which numbers its files from 1
	defer d.Disk.Remove(temporary) // no effect if it has been renamed
	err := d.copy(f, temporary)
	if err == nil {
		err = d.move(f, temporary)
	}
	if err != nil {
		return fmt.Errorf("store %s: %w", f.name, err)
	}
	return nil
}

// copy writes a durable copy of a file. It fails up front if the copy would fill the disk.
func (d *Disk) copy(f *file, name string) error {
	from := f.content
	size, err := from.Size()
	if err != nil {
		return err
	}
	if free, known := d.Free(); known && free < size {
		return fmt.Errorf("the copy needs %d bytes: %w", size, vfs.ErrNoSpace)
	}
	if err := d.Disk.MakeDir(path.Dir(name)); err != nil {
		return err
	}
	disk := d.Disk
	if datadir.Secret(f.name) {
		disk = vfs.Private(disk)
	}
	_ = disk.Remove(name) // a crash may have left it behind; if it remains, OpenNew fails
	to, err := disk.OpenNew(name, name)
	if err != nil {
		return err
	}
	for at := int64(0); at < size && err == nil; at += copyBytes {
		_, err = io.Copy(io.NewOffsetWriter(to, at), io.NewSectionReader(from, at, copyBytes))
		err = errors.Join(err, to.Sync())
	}
	return errors.Join(err, to.Close())
}

// move renames the copy into place, and replaces all of f's descriptors. It opens the new descriptors first, because
// the file may be deleted again immediately. The caller must hold f.mu.
func (d *Disk) move(f *file, temporary string) error {
	content := &handle{mode: vfs.Read, opened: f.content}
	handles := append([]*handle{content}, f.handles...)
	var spare []vfs.File
	defer func() {
		for _, opened := range spare {
			_ = opened.Close() // nobody needs its contents
		}
	}()
	for _, h := range handles {
		opened, err := d.Disk.Open(temporary, h.mode)
		if err != nil {
			return err
		}
		spare = append(spare, opened)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.files[f.name] != f { // the server has removed or replaced it in the meantime
		return nil
	}
	if err := d.Disk.Rename(temporary, f.name); err != nil {
		return err
	}
	for i, h := range handles {
		h.opened, spare[i] = spare[i], h.opened
	}
	f.content = content.opened
	return d.Disk.SyncDir(path.Dir(f.name))
}
