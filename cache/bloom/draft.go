package bloom

import (
	"duva/cache/internal/sketch"
	"duva/cache/module"
)

// draftSize returns the size of the draft that a call needs, or 0 if it should modify its filter in place, without
// pausing. A draft is worthwhile if adding the items is slow and copying is no slower. It is also worthwhile if the
// filter gains several layers, because the keyspace would copy the filter for each of them.
func (f filter) draftSize(c *module.Call, o *options) int {
	if len(o.items) == 1 {
		return 0
	}
	bytes, layers := f.growth(c, o)
	size, work := f.Len()+bytes, f.work(o.items)
	if layers > 1 || sketch.WorthDraft(size, work) {
		return size
	}
	return 0
}
