package jsondoc

import "slices"

// Workspace holds the buffers of one goroutine and counts its effort. The zero value is ready for use.
type Workspace struct {
	// Pause is called after each slice of some 0.1 ms, so that the caller can do something else. It may be nil.
	Pause func()

	// Takes is asked before the buffers for matches and for a new document grow by some bytes. If it reports false,
	// the operation fails as at a limit. It may be nil.
	Takes func(bytes int) bool

	taken struct{ matches, output int } // since Begin

	spent          int64 // effort since Begin
	limit, ceiling int64 // of spent; Allow raises the limit up to the ceiling
	unpaused       int   // effort since the last pause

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
	w.spent, w.unpaused, w.taken.matches, w.taken.output = 0, 0, 0, 0
	w.limit, w.ceiling = baseEffort, maxEffort
	w.Allow(documentBytes)
	w.splices, w.pieces = w.splices[:0], w.pieces[:0]
}

// Allow adds the size of one more document to that given to Begin.
func (w *Workspace) Allow(documentBytes int) {
	w.limit = min(w.limit+effortPerByte*int64(documentBytes), w.ceiling)
}

// Restrict lowers the effort that the operation may spend to that of scanning n bytes.
func (w *Workspace) Restrict(n int) {
	w.ceiling = min(w.ceiling, int64(n))
	w.limit = min(w.limit, w.ceiling)
}

// needs reports whether a buffer may have some bytes. taken is the most that it has had in this operation.
func (w *Workspace) needs(taken *int, bytes int) bool {
	more := max(bytes-*taken, 0)
	*taken += more
	return w.Takes == nil || w.Takes(more)
}

// Unpaused returns the effort since the last pause.
func (w *Workspace) Unpaused() int { return w.unpaused }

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
	if w.unpaused += n; w.unpaused >= SliceEffort {
		w.pause()
	}
}

// Elapse is Spend for work that does not count towards the limit, because its amount may differ between replicas.
func (w *Workspace) Elapse(n int) {
	if w.unpaused += n; w.unpaused >= SliceEffort {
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

// Grow is like slices.Grow, but does not write to the new memory of a large buffer, which would take long.
func Grow(b []byte, n int) []byte {
	if n <= cap(b)-len(b) || len(b)+n <= SliceEffort {
		return slices.Grow(b, n)
	}
	grown := make([]byte, 0, len(b)+max(n, len(b)/2))
	return append(grown, b...)
}

// Append is the built-in append with pauses.
func (w *Workspace) Append(dst, src []byte) []byte {
	const step = SliceEffort << copyShift
	if len(src) > cap(dst)-len(dst) {
		dst = Grow(dst, len(src))
	}
	for ; len(src) > step; src = src[step:] {
		dst = append(dst, src[:step]...)
		w.Spend(SliceEffort)
	}
	w.Spend(len(src) >> copyShift)
	return append(dst, src...)
}
