package bloom

import (
	"duva/cache/internal/sketch"
	"duva/cache/module"
)

// A short command can allocate hundreds of megabytes. The functions in this file compute that size in advance, so that
// the server can evict keys or reject the command. They return 0 for a call that will fail.

// ReserveGrowth returns the bytes that BF.RESERVE will add.
func ReserveGrowth(c *module.Call) int {
	o, err := parseReserve(c.Args)
	if err != nil {
		return 0
	}
	return growth(c, o)
}

// AddGrowth returns an upper bound on the bytes that BF.ADD or BF.MADD will add.
func AddGrowth(c *module.Call) int { return growth(c, parseAdd(c)) }

// InsertGrowth returns an upper bound on the bytes that BF.INSERT will add.
func InsertGrowth(c *module.Call) int {
	o, err := parseInsert(c)
	if err != nil {
		return 0
	}
	return growth(c, o)
}

// LoadChunkGrowth returns the bytes that BF.LOADCHUNK will add.
func LoadChunkGrowth(c *module.Call) int {
	if v, ok := c.Find(0, Type); !ok || v.Exists() || string(c.Args[2]) != "1" {
		return 0
	}
	_, layers, err := parseOutline(c.Args[3])
	if err != nil {
		return 0
	}
	return layers[len(layers)-1].end()
}

// growth returns an upper bound on the bytes that the call will add to the filter at its key.
func growth(c *module.Call, o options) (bytes int) {
	if v, ok := c.Find(0, Type); ok {
		bytes, _ = filter{v}.growth(c, &o)
	}
	return bytes
}

// growth returns the size and number of the layers that a call must add to hold its new items, including the first
// layer if the filter does not exist. An estimate cannot pause, so it looks up only as many items as a short command
// would, and assumes that the rest are new.
func (f filter) growth(c *module.Call, o *options) (bytes, layers int) {
	s, wanted := f.summary(), uint64(len(o.items))
	if s.layers > 0 && wanted <= s.last.room() || s.layers == 0 && o.noCreate {
		return 0, 0
	}
	var h header
	var err error
	if s.layers > 0 {
		h = f.header()
		for _, item := range o.items[:min(len(o.items), sketch.LongWork/itemWork(s.layers, &s.last))] {
			if f.contains(c, item) {
				wanted--
			}
		}
	} else if h, s.last, err = o.plan(); err != nil {
		return 0, 0
	} else {
		layers = 1
	}
	for wanted > s.last.room() {
		next, err := h.next(s.last, s.layers+layers)
		if err != nil {
			break
		}
		wanted -= s.last.room()
		s.last, layers = next, layers+1
	}
	return s.last.end() - f.Len(), layers
}
