package vectorset

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"

	"duva/cache/module"
	"duva/cache/types"
)

// check implements module.MapType.Check.
func check(m *types.Map, pause module.Pause) error {
	if len(module.Head(m)) != headerBytes {
		return errors.New("its header has the wrong size")
	}
	s := open(m)
	if err := s.validate(); err != nil {
		return err
	}
	rows, pages := 0, (s.count-1)/s.perPage()+1
	if s.ownMatrix {
		rows = s.dim
	}
	if module.Entries(m) != 2*s.count+rows+pages {
		return errors.New("it has the wrong number of entries")
	}

	// numbered checks the next n entries, whose keys must count up from first.
	rank := s.count
	numbered := func(first uint64, n int, valid func(i int, value []byte) bool) bool {
		i := -1
		rank += n
		return module.Walk(m, rank-n, n, false, pause, func(k uint64, name, value []byte) (int, bool) {
			i++
			return 1 + len(value)/bytesPerWork, k == first+uint64(i) && len(name) == 0 && valid(i, value)
		})
	}
	attributed := 0
	validElement := func(_ int, value []byte) bool {
		length, n := binary.Uvarint(value)
		if n <= 0 || length > uint64(len(value)-n) {
			return false
		}
		attributed += min(len(value)-n-int(length), 1)
		return true
	}
	switch {
	case !numbered(elementKeys, s.count, validElement) || attributed != s.attributed:
		return errors.New("its elements are invalid")
	case !numbered(rowKeys, rows, func(_ int, row []byte) bool { return len(row) == 4*s.inputDim }):
		return errors.New("its projection is invalid")
	case !numbered(pageKeys, pages, s.validPage):
		return errors.New("its vectors are invalid")
	case !module.Walk(m, 0, s.count, false, pause, s.validName):
		return errors.New("its names don't match its elements")
	}
	return nil
}

func (s *set) validPage(i int, page []byte) bool {
	if len(page) != s.pageLength(pageKeys+uint64(i)) {
		return false
	}
	for r := range slices.Chunk(page, s.recordBytes()) {
		if !s.valid(r) {
			return false
		}
	}
	return true
}

// validName reports whether an entry leads to the element with its name. Names are unique, so if this holds for all of
// them, no two share a slot.
func (s *set) validName(k uint64, name, slot []byte) (work int, ok bool) {
	if k != nameKey(name) || len(slot) != 4 || decodeSlot(slot) >= s.count {
		return 1, false
	}
	stored, _ := s.element(decodeSlot(slot))
	return lookupWork + len(name)/bytesPerWork, bytes.Equal(name, stored)
}
