package array

import (
	"duva/cache/module"
	"duva/cache/types"
)

// Most changes to one short element fit in the block that holds its chunk. The functions in this file then make them
// there, which is much faster than an editor. Otherwise they change nothing and return false. That depends on a
// replica's memory, so they report the same work as the editor does.

// setInPlace sets an element. It also returns the number of new elements.
func setInPlace(c *module.MapCall, v module.MapValue, index uint64, text []byte) (added int64, ok bool) {
	var (
		spot types.Spot
		s    splice
	)
	if len(text) > maxShort || !v.Map().Locate(&spot, chunkKey(index), nil) ||
		!s.set(spot.Value(), slotOf(index), text) || !s.applyInPlace(v, &spot) {
		return 0, false
	}
	if s.added {
		h := parseHead(v.Head())
		h.note(index, &s)
		h.put(v.EditHead())
		added = 1
	}
	c.Pause(chunkWork)
	return added, true
}

// deleteInPlace removes an element other than the last one.
func deleteInPlace(c *module.MapCall, v module.MapValue, index uint64) bool {
	var (
		spot types.Spot
		s    splice
	)
	h := parseHead(v.Head())
	if index+1 >= h.length || !v.Map().Locate(&spot, chunkKey(index), nil) ||
		!s.remove(spot.Value(), slotOf(index)) || !s.applyInPlace(v, &spot) {
		return false
	}
	h.count--
	h.put(v.EditHead())
	c.Pause(chunkWork)
	return true
}

func (s *splice) applyInPlace(v module.MapValue, spot *types.Spot) bool {
	ok := !s.wasLong(spot.Value()) && spot.Allows(s.growth()) && v.EditInPlace()
	if ok {
		s.applyAt(spot)
	}
	return ok
}
