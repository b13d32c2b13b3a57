package jsondoc

import "slices"

// Workspace holds the buffers of one goroutine and counts its effort. The zero value is ready for use.
type Workspace struct {
	// Pause is called after each slice of some 0.1 ms, so that the caller can do something else. It may be nil.
	Pause func()

	spent, limit int64 // effort since Begin
	unpaused     int   // effort since the last pause

	matches []Match  // the result of Find, followed by the operands of the filter that is being evaluated
	starts  []int32  // a stack with the offsets of the elements of the arrays that are being indexed
	members []member // a stack with the members of the objects that are being compacted, compared or merged
	order   []int32  // a stack with their sorted order: see memberIndex
	splices []splice
	pieces  []byte    // the new text of the splices
	text    [2][]byte // decoded strings
}

// Begin starts an operation on documents of this total size, which determines the effort that it may spend. It drops the
// changes that have not been applied.
func (w *Workspace) Begin(documentBytes int) {
	w.spent, w.unpaused = 0, 0
	w.limit = min(baseEffort+effortPerByte*int64(documentBytes), maxEffort)
	w.splices, w.pieces = w.splices[:0], w.pieces[:0]
}

// Restrict lowers the effort that the operation may spend to that of scanning n bytes.
func (w *Workspace) Restrict(n int) { w.limit = min(w.limit, int64(n)) }

// Held returns the number of bytes in the buffers. An owner that keeps a workspace replaces it when this is large.
func (w *Workspace) Held() int {
	return 16*(cap(w.matches)+cap(w.members)) + 20*cap(w.splices) + 4*(cap(w.starts)+cap(w.order)) +
		cap(w.pieces) + cap(w.text[0]) + cap(w.text[1])
}

// Err returns ErrTooMuchEffort if the operation has passed its limit. Work that is linear in the size of a document is
// always completed; only loops that can multiply it stop at the limit.
func (w *Workspace) Err() error {
	if w.exhausted() {
		return ErrTooMuchEffort
	}
	return nil
}

func (w *Workspace) exhausted() bool { return w.spent > w.limit }

// Spend counts the effort of scanning n bytes, and pauses if a slice is complete.
func (w *Workspace) Spend(n int) {
	w.spent += int64(n)
	if w.unpaused += n; w.unpaused >= sliceEffort {
		w.pause()
	}
}

// elapse is Spend for work that does not count towards the limit, because its amount may differ between replicas.
func (w *Workspace) elapse(n int) {
	if w.unpaused += n; w.unpaused >= sliceEffort {
		w.pause()
	}
}

//go:noinline
func (w *Workspace) pause() {
	w.unpaused = 0
	if w.Pause != nil {
		w.Pause()
	}
}

// Append is the built-in append with pauses.
func (w *Workspace) Append(dst, src []byte) []byte {
	const step = sliceEffort << copyShift
	if len(src) > step {
		dst = slices.Grow(dst, len(src))
	}
	for ; len(src) > step; src = src[step:] {
		dst = append(dst, src[:step]...)
		w.Spend(sliceEffort)
	}
	w.Spend(len(src) >> copyShift)
	return append(dst, src...)
}
