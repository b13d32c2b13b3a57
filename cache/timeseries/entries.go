package timeseries

import (
	"bytes"

	"duva/cache/module"
)

// SourceFinder finds the source of a rule's destination among a map's entries, without building the map. The entries
// may belong to any module.MapType.
type SourceFinder struct {
	source   []byte
	found    bool
	isSeries bool
}

// Add examines the next entry.
func (f *SourceFinder) Add(k uint64, name, value []byte) {
	switch k {
	case sourceKey:
		f.source, f.found = append(f.source[:0], value...), true
	case module.HeadKey:
		tag := Type.Tag()
		f.isSeries = bytes.Equal(name, tag[:])
	}
}

// Source returns the key of the source, and reports whether the entries are those of a series that has one.
func (f *SourceFinder) Source() (key []byte, ok bool) { return f.source, f.found && f.isSeries }
