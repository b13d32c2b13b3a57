package bloom

import (
	"slices"

	"duva/cache/internal/module"
)

// draft is a copy of a filter outside the keyspace. A command cannot pause once it has changed its key, so one with many items adds them
// to a draft, and stores it last. It has the methods of module.Value that a filter uses.
type draft struct {
	module.Value
	b []byte
}

// bytesPerWork converts the bytes of a copy to the unit of module.Keyspace.Pause.
const bytesPerWork = 64

// draftSize returns the size of the draft that a call needs, or 0 if it changes its filter in place, and so in one piece. A draft pays if
// the items take long and the copy no longer, or if the filter gets several layers, for each of which the keyspace would copy it.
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

// newDraft copies a value, with pauses, into memory of a size.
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
