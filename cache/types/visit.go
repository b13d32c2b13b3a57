package types

// Visiting reports whether a function such as [List.Each] or [Union] is currently passing one of the store's elements
// to a callback. Both the function and the callback then point into a block's memory, so no block may move, and
// Store.Pause must return immediately.
func (s *Store) Visiting() bool { return s.visits > 0 }

// visit passes one element to f.
func (s *Store) visit(f func(element []byte) bool, element []byte) (more bool) {
	s.visits++
	more = f(element)
	s.visits--
	return more
}
