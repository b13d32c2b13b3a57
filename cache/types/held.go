package types

// Hold makes the old blocks of a container count in [Store.Held], until t is released. t is a new view of a large
// container. Views share these blocks, so those of its other views count meanwhile, too.
func (t *Container) Hold() {
	t.view.holds = true
	t.view.history.addHolders(t.s, 1)
}

// Held returns the bytes of the blocks that belong to no container any more, and have stayed for views with
// [Container.Hold]. They count until [Store.Free] frees them.
func (s *Store) Held() int { return s.held }

func (h *history) addHolders(s *Store, n int) {
	s.held -= h.held()
	h.holders += n
	s.held += h.held()
}

// held returns the container's part of Store.held.
func (h *history) held() (bytes int) {
	if h.holders == 0 {
		return 0
	}
	for _, v := range h.views {
		bytes += v.bytes
	}
	return bytes
}

// save notes that old has the view's content of a block.
func (v *view) save(s *Store, block, old uint32) {
	bytes := s.sizeOf(v.annex, old)
	v.saved[block] = old
	v.bytes += bytes
	if v.history.holders > 0 {
		s.held += bytes
	}
}

// sizeOf returns the bytes of a block in view.saved, which may be 0.
func (s *Store) sizeOf(annex, block uint32) int {
	if block == 0 {
		return 0
	}
	_, stored := s.sizesOf(s.memories[annex], block)
	return stored
}
