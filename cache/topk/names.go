package topk

import (
	"duva/cache/internal/sketch"
	"duva/cache/module"
)

// lengthFor returns the length of a value that has just been resized for names of the given total length. The spare
// room is in proportion to the work of repacking or copying the value, so that both are rare enough.
func (h *header) lengthFor(names int) int {
	const perEntry, least = 12, 32
	at := h.namesAt()
	return int(min(int64(at)+int64(names)*3/2+int64(h.k)*perEntry+int64(at/64)+least, module.MaxBytes))
}

// crowded reports whether a value is too short for names of the given total length.
func (h *header) crowded(length, names int) bool { return names > (length-h.namesAt())/4*3 }

// replaceName frees the name of the root entry, stores another one, and returns its offset.
func (l *list) replaceName(c *module.Call, root entry, name []byte) (start uint32) {
	l.live -= root.length
	if start = root.start; !root.used() || len(name) > int(root.length) {
		if length, names := l.Len(), int(l.live)+len(name); len(name) > length-int(l.free) {
			if l.crowded(length, names) {
				length = l.lengthFor(names)
			}
			l.setEntry(0, entry{})
			l.repack(c, length)
		}
		start = l.free
		l.free += uint32(len(name))
	}
	l.live += uint32(len(name))
	l.Write(int(start), name)
	l.storeHeader()
	return start
}

// repack moves the names together, and gives the value a new length.
func (l *list) repack(c *module.Call, length int) {
	names, at := c.Scratch(), l.namesAt()
	*names = sketch.Grow(*names, int(l.live))
	for i := range int(l.k) {
		if e := l.entry(i); e.used() {
			start := uint32(at + len(*names))
			*names = append(*names, l.name(e)...)
			e.start = start
			l.setEntry(i, e)
			l.Spend(1 + int(e.length)/sketch.BytesPerWork)
		}
	}
	l.Resize(length)
	l.Write(at, *names)
	l.free = uint32(at + len(*names))
	l.storeHeader()
}

// trim shrinks the value if long names have left the heap.
func (l *list) trim(c *module.Call) {
	if length := l.lengthFor(int(l.live)); l.Len()/2 > length {
		l.repack(c, length)
	}
}

func (l *list) storeHeader() { l.Write(0, l.appendTo(make([]byte, 0, headerBytes))) }
