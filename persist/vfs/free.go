package vfs

// Free returns the number of bytes that the process may still write to a disk, and reports whether that is known. A Disk of another
// package can have a method Free with these results.
func Free(disk Disk) (bytes int64, known bool) {
	if d, ok := disk.(interface{ Free() (int64, bool) }); ok {
		return d.Free()
	}
	return 0, false
}

// Free returns the rest of Faults.Capacity. It is not known without a capacity.
func (s *Sim) Free() (bytes int64, known bool) {
	if s.Faults.Capacity == 0 {
		return 0, false
	}
	return max(0, s.Faults.Capacity-s.Used()), true
}
