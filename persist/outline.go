package persist

// A scan must check all flushes before it may apply the first one. To apply a flush, it needs only its outline: the
// records without the data of commands. It keeps the outlines, so that it need not read the log again.

// The outlines take at most outlineBytes and one outlinePart of the flushes. Beyond that, a flush is read again.
const (
	outlineBytes = 2 << 20
	outlinePart  = 32
)

// outline returns the outline of the records of an intact flush, or nil if the scan does not keep it.
func (s *scan) outline(records []byte) (outline []byte) {
	if s.collector != nil || s.outlined > outlineBytes+s.rep.Bytes/outlinePart {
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

// recordsOf returns the records of an intact flush. If they come from its outline, the data of commands is arbitrary.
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
