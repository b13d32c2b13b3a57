package vfs

// Reserve is like File.Allocate, but for a file that is rarely synced. Where possible, it reserves the space without
// writing zeros, at the cost that each later sync must also record which blocks were written. A File implemented in
// another package can support this by providing a Reserve method.
func Reserve(file File, size int64) error {
	if f, ok := file.(interface{ Reserve(size int64) error }); ok {
		return f.Reserve(size)
	}
	return file.Allocate(size)
}
