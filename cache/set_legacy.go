package cache

import (
	"duva/cache/internal/slab"
	"duva/cache/types"
)

// A small set may be bare, which means that it doesn't store its members' hashes (its keys). Loading a snapshot can
// make a set bare, but scripts in log entries of feature level 3 must still see the memory usage of a set with keys.
// See types.Set.AddKeys.

// addKeysForLegacy converts the bare sets used by a level 3 write into sets with keys. It writes each converted set
// back at once. The conversion allocates blocks, which would leak if the command then changed nothing and so did not
// store the set.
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

// prepareSet returns the open set to which a call adds members. It allows the set to be bare, unless the call is from a
// level 3 log entry.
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

// formerSetMemory implements formerMemory for a bare set, by measuring a copy with keys.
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
	// Free the copy's blocks here, because Space.settle runs only after writes.
	st.containers.Store.Free(callBlocks)
	st.settleCells()
	return n
}
