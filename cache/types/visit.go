package types

// Visiting reports whether a function such as [List.Each] or [Union] is passing an element of the store to its caller.
// Both then refer to the memory of a block. So no block may move meanwhile, and Store.Pause must return at once.
func (s *Store) Visiting() bool { return s.visits > 0 }

// visit passes one element to f.
func (s *Store) visit(f func(element []byte) bool, element []byte) (more bool) {
	s.visits++
	more = f(element)
	s.visits--
	return more
}
