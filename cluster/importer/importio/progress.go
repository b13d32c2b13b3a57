package importio

import "io"

// watchedDump wraps a dump file. It reports the progress of each pass to IMPORT STATUS, and fails reads once the import
// has ended.
type watchedDump struct {
	m    *importing
	file io.ReaderAt
}

// ReadAt implements io.ReaderAt.
func (d watchedDump) ReadAt(b []byte, offset int64) (int, error) {
	if err := d.m.running.Err(); err != nil {
		return 0, err
	}
	n, err := d.file.ReadAt(b, offset)
	d.m.read.Store(offset + int64(n))
	return n, err
}

// watch wraps a completely received file in a watchedDump.
func (m *importing) watch(file io.ReaderAt, size int64) *io.SectionReader {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.size, m.got, m.sizeEstimated = size, size, false
	return io.NewSectionReader(watchedDump{m, file}, 0, size)
}
