package types

// A command that changes many elements takes long. So that others need not wait, it changes a draft of the container, between
// which and the present container only the changed blocks differ. In the end the draft takes the place of the container.
//
//	draft := store.Open(value)
//	draft.Draft()
//	...                             // many changes in slices; others read the container, and may take views of it
//	present := store.Open(value)
//	draft.Merge(&present)           // store draft.Value() under the key
//
// A draft is lost if the container changes before: then Clear frees its memory.

// Draft makes t independent of the container that is stored. A small container is, without Draft.
func (t *Container) Draft() {
	if t.root != 0 {
		t.view = t.newView(nil)
		t.view.index = t.newView(nil)
	}
}

// own returns the block in which a draft has its content of a block of the container.
func (t *Container) own(block uint32) uint32 {
	own, ok := t.view.saved[block]
	if !ok {
		own = t.clone(block)
		t.view.saved[block] = own
	}
	return own
}

// clone returns a new block with the same content.
func (t *Container) clone(block uint32) uint32 { return t.s.copyBlock(t.memory(), t.memory(), block) }

func (s *Store) copyBlock(to, from Memory, block uint32) uint32 {
	if copied := s.copyCompressed(to, from, block); copied != 0 {
		return copied
	}
	size := used(from.At(block))
	copied := to.Alloc(size)
	copy(to.At(copied), from.At(block)[:size])
	return copied
}

// Merge puts a draft in the place of the container from which it was made. That is invalid afterwards. It takes some 50 ns for each
// changed block.
func (t *Container) Merge(old *Container) {
	if t.view == nil { // t was small, or has lost all its elements
		if old.root != 0 {
			old.Clear()
		}
		return
	}
	t.flush()
	draft := t.view
	t.view, t.history = nil, old.history
	t.s.version++
	t.s.merge(draft, t.s.histories[t.history])
	t.s.merge(draft.index, nil)
}

// merge gives the blocks of a container their content in a draft. The newest view keeps the old content.
func (s *Store) merge(draft *view, h *history) {
	newest := h.newest()
	for block, own := range draft.saved {
		old := own
		if own == block { // the container did not have it
			old = 0
		} else {
			s.memories[draft.annex].Swap(block, own)
		}
		if newest != nil {
			if _, ok := newest.saved[block]; !ok {
				newest.save(s, block, old)
				old = 0
			}
		}
		if old != own {
			draft.saved[block] = old
		}
	}
	s.ended = append(s.ended, ended{annex: draft.annex, saved: draft.saved})
	for _, d := range draft.gone {
		s.doomed = append(s.doomed, doomed{d.annex, d.block, d.height, h})
	}
}

// drop frees the blocks of a draft that will not be merged.
func (v *view) drop(s *Store) {
	s.ended = append(s.ended, ended{annex: v.annex, saved: v.saved})
	if v.index != nil {
		s.ended = append(s.ended, ended{annex: v.annex, saved: v.index.saved})
	}
}
