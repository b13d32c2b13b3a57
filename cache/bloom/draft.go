package bloom

import (
	"slices"

	"duva/cache/module"
)

// draft is a working copy of a filter, outside the keyspace. A command cannot pause once it has modified its key, so a
// command with many items adds them to a draft and stores the draft at the end. draft implements only the module.Value
// methods that adding items needs.
type draft struct {
	module.Value
	b []byte
}

// bytesPerWork is the number of bytes copied per unit of work in module.Keyspace.Pause.
const bytesPerWork = 64

// draftSize returns the size of the draft that a call needs, or 0 if it should modify its filter in place, without
// pausing. A draft is worthwhile if adding the items is slow and copying is no slower. It is also worthwhile if the
// filter gains several layers, because the keyspace would copy the filter for each of them.
func (f filter) draftSize(c *module.Call, o *options) int {
	if len(o.items) == 1 {
		return 0
	}
	bytes, layers := f.growth(c, o)
	size, work := f.Len()+bytes, f.work(o.items)
	if layers > 1 || work > longWork && int64(size/bytesPerWork) <= work {
		return size
	}
	return 0
}

// newDraft copies v into a buffer with capacity size, pausing as it goes.
func newDraft(c *module.Call, v module.Value, size int) *draft {
	const step = 64 << 10
	b := make([]byte, v.Len(), size)
	for at := 0; at < len(b); at += step {
		module.ReadAt(v, b[at:min(at+step, len(b))], at)
		c.Pause(step / bytesPerWork)
	}
	return &draft{b: b}
}

func (d *draft) Len() int               { return len(d.b) }
func (d *draft) At(offset int) []byte   { return d.b[offset:] }
func (d *draft) Edit(offset int) []byte { return d.b[offset:] }
func (d *draft) Extend(length int)      { d.b = slices.Grow(d.b, length-len(d.b))[:length] }
