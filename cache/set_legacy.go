package cache

import (
	"duva/cache/internal/slab"
	"duva/cache/types"
)

// Scripts in log entries of level 3 see the memory of a set with keys, although it is bare after a snapshot has been
// loaded: see types.Set.AddKeys.

// addKeysForLegacy turns the bare sets of a write of level 3 into sets with keys. It stores them at once, because a
// command that changes nothing would lose their blocks.
func (s *Space) addKeysForLegacy(c *Call) {
	if !c.Below(legacyLevel + 1) {
		return
	}
	for i := range c.Keys {
		k := &c.Keys[i]
		if it, found := s.find(c, k); found && it.isBareSet() {
			v := it.container()
			v.AsSet().AddKeys()
			it.d.setValue(it.pn, it.i, k.Bytes, value{b: v.Value(), flags: it.s.meta & (metaKind | metaRaw)})
		}
	}
}

// prepareSet prepares an open set for the members that a call adds, and returns it.
func prepareSet(c *Call, v *types.Container) *types.Set {
	m := v.AsSet()
	if !c.Below(legacyLevel + 1) {
		m.AllowBare()
	}
	return m
}

func (it item) isBareSet() bool {
	if it.kind() != KindSet {
		return false
	}
	v := it.container()
	return v.AsSet().Bare()
}

// formerSetMemory is formerMemory for a bare set. It measures a copy with keys.
func (it item) formerSetMemory() int {
	v := it.container()
	v.AsSet().AddKeys()
	key, stored, growth := len(it.key()), len(v.Value()), v.Growth(false)
	record := recordHeader + key + stored - growth
	if growth == 0 || record > slab.MaxCell {
		record = recordHeader + inlineKey(key) + stored
	}
	st := it.d.st
	n := it.recordMemory() - st.slabs.Size(it.s.ref) + slab.CellFor(record) + v.Bytes()
	v.Clear()
	st.containers.Store.Free(callBlocks) // Space.settle runs only after writes
	st.settleCells()
	return n
}
