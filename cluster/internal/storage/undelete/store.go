package undelete

import (
	"errors"
	"fmt"
	"io"
	"path"

	"duva/cluster/internal/storage/datadir"
	"duva/persist/vfs"
)

// copyBytes are written between two syncs, so that the log does not wait long for the disk.
const copyBytes = 4 << 20

// store gives the name of a deleted file to a copy of it, and moves its handles there.
func (d *Disk) store(f *file) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.content == nil {
		return nil
	}
	temporary := f.name + ".0.tmp" // vfs.Replace counts its writers from 1
	defer d.Disk.Remove(temporary) // unless it has got its name
	err := d.copy(f, temporary)
	if err == nil {
		err = d.move(f, temporary)
	}
	if err != nil {
		return fmt.Errorf("store %s: %w", f.name, err)
	}
	return nil
}

// copy writes a durable copy of a file. It does not begin one that would fill the disk.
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
	_ = disk.Remove(name) // a crash may have left it; OpenNew reports one that stays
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

// move renames the copy of a file, and replaces all its descriptors. It opens the new ones first, because the name may
// be deleted again at once. The caller holds f.mu.
func (d *Disk) move(f *file, temporary string) error {
	content := &handle{mode: vfs.Read, opened: f.content}
	handles := append([]*handle{content}, f.handles...)
	var spare []vfs.File
	defer func() {
		for _, opened := range spare {
			_ = opened.Close() // nobody needs its content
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
	if d.files[f.name] != f { // the server has removed or replaced it meanwhile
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
