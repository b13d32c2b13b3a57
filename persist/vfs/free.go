package vfs

// Free returns the number of bytes that the process can still write to disk, and reports whether that number is known.
// A Disk implemented in another package can support this by providing a Free method with the same results.
func Free(disk Disk) (bytes int64, known bool) {
	if d, ok := disk.(interface{ Free() (int64, bool) }); ok {
		return d.Free()
	}
	return 0, false
}

// Free returns the unused part of Faults.Capacity. If no capacity is set, the free space is unknown.
func (s *Sim) Free() (bytes int64, known bool) {
	if s.Faults.Capacity == 0 {
		return 0, false
	}
	return max(0, s.Faults.Capacity-s.Used()), true
}
