package cache

// cellIndex finds the position of a warm value by its cell. Go's map waits for memory several times in a lookup, which
// takes as long as decoding a short value. This is a table with linear probing, which is at most half full.
type cellIndex []cellSlot

type cellSlot struct {
	hash uint32 // of the cell; 0: the slot is free
	at   int32  // in warmValues.all
}

func (c cellID) hash() uint32 { return uint32(c*0x9e3779b97f4a7c15>>32) | 1 }

// first returns the slot at which the search for a hash begins.
func (x cellIndex) first(hash uint32) int { return int(uint64(hash) * uint64(len(x)) >> 32) }

func (x cellIndex) next(i int) int { return (i + 1) & (len(x) - 1) }

// add needs a free slot.
func (x cellIndex) add(s cellSlot) {
	i := x.first(s.hash)
	for x[i].hash != 0 {
		i = x.next(i)
	}
	x[i] = s
}

// doubled returns a table with twice the room.
func (x cellIndex) doubled() cellIndex {
	larger := make(cellIndex, max(2*len(x), 16))
	for _, s := range x {
		if s.hash != 0 {
			larger.add(s)
		}
	}
	return larger
}

// remove frees a slot, which must exist. A search stops at a free slot, so those behind it are added anew.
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

// fetchWarm is the step of stages.walk that reads the warm values of the keys, and the start of their copies.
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
