package vfs

import "io/fs"

// WriteSynced writes p at off and returns once it is durable. It may not sync other changes to the file, so call Sync
// if there are any. For whole 4 KiB blocks in preallocated space, it can use less CPU than WriteAt followed by Sync. As
// with Sync, the program must stop after an error. A File implemented in another package can provide its own
// WriteSynced method.
func WriteSynced(file File, p []byte, off int64) error {
	if f, ok := file.(interface{ WriteSynced([]byte, int64) error }); ok {
		return f.WriteSynced(p, off)
	}
	if f, ok := file.(osFile); ok {
		if errno, ok := f.writeDirectly(p, off); errno != 0 {
			return portable(&fs.PathError{Op: "write", Path: f.Name(), Err: errno})
		} else if ok {
			return nil
		}
	}
	if _, err := file.WriteAt(p, off); err != nil {
		return err
	}
	return file.Sync()
}
