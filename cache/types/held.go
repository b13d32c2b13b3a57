package types

// Hold makes a container's old blocks count toward [Store.Held] until t is released. t must be a new view (a read-only
// snapshot) of a large container. Views share old blocks, so the blocks of the container's other views count during
// that time too.
func (t *Container) Hold() {
	t.view.holds = true
	t.view.history.addHolders(t.s, 1)
}

// Held returns the size of the blocks that no longer belong to any container, but were kept for views with
// [Container.Hold]. They count until [Store.Free] frees them.
func (s *Store) Held() int { return s.held }

func (h *history) addHolders(s *Store, n int) {
	s.held -= h.held()
	h.holders += n
	s.held += h.held()
}

// held returns the container's share of Store.held.
func (h *history) held() (bytes int) {
	if h.holders == 0 {
		return 0
	}
	for _, v := range h.views {
		bytes += v.bytes
	}
	return bytes
}

// save records that the view's version of the given block is now stored in the block numbered old.
func (v *view) save(s *Store, block, old uint32) {
	bytes := s.sizeOf(v.annex, old)
	v.saved[block] = old
	v.bytes += bytes
	if v.history.holders > 0 {
		s.held += bytes
	}
}

// sizeOf returns the size of a block from view.saved. The block number may be 0.
func (s *Store) sizeOf(annex, block uint32) int {
	if block == 0 {
		return 0
	}
	_, stored := s.sizesOf(s.memories[annex], block)
	return stored
}
