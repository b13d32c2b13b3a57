package vfs

// Reserve is File.Allocate for a file that is rarely synced. Where the system allows it, Reserve does not write the zeros, so each
// later sync also has to record which blocks were written. A File of another package can have a method Reserve for this.
func Reserve(file File, size int64) error {
	if f, ok := file.(interface{ Reserve(size int64) error }); ok {
		return f.Reserve(size)
	}
	return file.Allocate(size)
}
