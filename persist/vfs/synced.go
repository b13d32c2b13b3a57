package vfs

import "io/fs"

// WriteSynced writes p, and returns when it is durable. Other changes of the file may remain as they are, so call Sync if there are any.
// For whole blocks of 4 KiB in allocated space it takes less processor time than WriteAt and Sync. After an error the program must stop,
// as after one of Sync. A File of another package can have a method WriteSynced for this.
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
