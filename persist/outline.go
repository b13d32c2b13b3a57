package persist

// The startup scan must verify every flush (one batched write to the log) before it can apply the first one. Applying a
// flush requires only its outline, which is its records without the command payloads. The scan keeps the outlines in
// memory to avoid reading the log twice.

// Outlines are limited to outlineBytes plus 1/outlineDivisor of the bytes scanned. Beyond that, flushes are reread from
// disk.
const (
	outlineBytes   = 2 << 20
	outlineDivisor = 32
)

// outline returns the outline of an intact flush's records, or nil if the scan should not keep it.
func (s *scan) outline(records []byte) (outline []byte) {
	if s.collector != nil || s.outlined > outlineBytes+s.rep.Bytes/outlineDivisor {
		return nil
	}
	for len(records) > 0 {
		var r record
		decodeRecord(records, &r)
		kept := r.size()
		if r.kind == recCommand {
			kept = recordHeader
		}
		outline = append(outline, records[:kept]...)
		records = records[r.size():]
	}
	s.outlined += int64(cap(outline))
	return outline
}

// recordsOf returns the records of an intact flush. If they are rebuilt from its outline, the command payloads contain
// garbage.
func (s *scan) recordsOf(f *found) ([]byte, error) {
	if f.outline == nil && f.bytes > 0 {
		return s.reread(f)
	}
	if cap(s.unfolded) < int(f.bytes) {
		s.unfolded = make([]byte, max(int(f.bytes), min(2*cap(s.unfolded), outlineBytes)))
	}
	records := s.unfolded[:f.bytes]
	for from, to := f.outline, records; len(from) > 0; {
		var r record
		from = from[copy(to, from[:recordHeader]):]
		decodeRecord(to, &r)
		if r.kind != recCommand {
			from = from[copy(to[recordHeader:r.size()], from):]
		}
		to = to[r.size():]
	}
	return records, nil
}
