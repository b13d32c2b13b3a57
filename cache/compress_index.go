package cache

// cellIndex maps a cell to the position of its warmValue. It is a hash table with linear probing that is at most half
// full. A lookup in a Go map incurs several CPU cache misses, which take as long as decoding a short value.
type cellIndex []cellSlot

type cellSlot struct {
	hash uint32 // hash of the cell, or 0 if the slot is free
	at   int32  // index into warmValues.all
}

func (c cellID) hash() uint32 { return uint32(c*0x9e3779b97f4a7c15>>32) | 1 }

// first returns the slot at which probing for hash starts.
func (x cellIndex) first(hash uint32) int { return int(uint64(hash) * uint64(len(x)) >> 32) }

func (x cellIndex) next(i int) int { return (i + 1) & (len(x) - 1) }

// add inserts s. The table must have a free slot.
func (x cellIndex) add(s cellSlot) {
	i := x.first(s.hash)
	for x[i].hash != 0 {
		i = x.next(i)
	}
	x[i] = s
}

// doubled returns a copy of the table with twice the capacity.
func (x cellIndex) doubled() cellIndex {
	larger := make(cellIndex, max(2*len(x), 16))
	for _, s := range x {
		if s.hash != 0 {
			larger.add(s)
		}
	}
	return larger
}

// remove deletes s, which must be in the table. Probing stops at a free slot, so the entries that follow s are
// reinserted.
func (x cellIndex) remove(s cellSlot) {
	i := x.first(s.hash)
	for x[i] != s {
		i = x.next(i)
	}
	x[i] = cellSlot{}
	for i = x.next(i); x[i].hash != 0; i = x.next(i) {
		s, x[i] = x[i], cellSlot{}
		x.add(s)
	}
}

// fetchWarm is the step of stages.walk that prefetches the keys' warmValues and the start of their decoded copies.
func (w *stages) fetchWarm(all []staged) {
	var found [stageKeys]*warmValue
	for i := range all {
		if z := all[i].d.st.compression; z != nil && len(z.warm.all) > 0 {
			x := z.warm.index
			w.sum += x[x.first(cellID(all[i].place.ref).hash())].hash
		}
	}
	for i := range all {
		if z := all[i].d.st.compression; z != nil {
			found[i] = z.warm.find(cellID(all[i].place.ref))
		}
	}
	for _, v := range found[:len(all)] {
		for at := 0; v != nil && at < min(len(v.copy), stageBytes); at += lineBytes {
			w.sum += uint32(v.copy[at])
		}
	}
}
