package jsondoc

import "slices"

// Workspace holds one goroutine's buffers and tracks the effort that it spends. The zero value is valid, but its effort
// limit is 0 until Begin is called.
type Workspace struct {
	// Pause is called after each time slice (about 0.1 ms of work), so that the caller can do something else. It may be
	// nil.
	Pause func()

	// Takes asks the caller for the given number of additional bytes, to hold matches or an edited document. If it
	// returns false, the operation fails as if it had hit a limit. It may be nil.
	Takes func(bytes int) bool

	// StrictIndexes makes a negative index before the start of an array match nothing, instead of the first element.
	StrictIndexes bool

	taken struct{ matches, output int } // peak buffer sizes requested since Begin

	spent          int64 // effort since Begin
	limit, ceiling int64 // limit bounds spent; Allow raises it, up to ceiling
	unpaused       int   // effort since the last pause

	matches []Match  // the result of Find, followed by the operands of the filter being evaluated
	starts  []int32  // stack of element offsets for the arrays being sliced
	members []member // stack of members for the objects being compacted, compared or merged
	order   []int32  // stack of the sorted orders of those members; see memberIndex
	splices []splice
	pieces  []byte    // the new text of the splices
	text    [2][]byte // decoded strings; dropDuplicates also uses text[0] as scratch space
}

// Begin starts an operation on documents of the given total size, which determines its effort limit. It discards any
// changes that have not been applied.
func (w *Workspace) Begin(documentBytes int) {
	w.spent, w.unpaused, w.taken.matches, w.taken.output = 0, 0, 0, 0
	w.limit, w.ceiling = baseEffort, maxEffort
	w.Allow(documentBytes)
	w.splices, w.pieces = w.splices[:0], w.pieces[:0]
}

// Allow raises the effort limit to account for another document of the given size.
func (w *Workspace) Allow(documentBytes int) {
	w.limit = min(w.limit+effortPerByte*int64(documentBytes), w.ceiling)
}

// Restrict lowers the operation's effort limit to at most n. Later calls to Allow can't raise it above that.
func (w *Workspace) Restrict(n int) {
	w.ceiling = min(w.ceiling, int64(n))
	w.limit = min(w.limit, w.ceiling)
}

// reserve reports whether a buffer may grow to the given size. It asks Takes only for the part above *peak, the largest
// size requested for that buffer in this operation, and updates *peak.
func (w *Workspace) reserve(peak *int, bytes int) bool {
	more := max(bytes-*peak, 0)
	*peak += more
	return w.Takes == nil || w.Takes(more)
}

// Unpaused returns the effort since the last pause.
func (w *Workspace) Unpaused() int { return w.unpaused }

// Held returns the size of the buffers in bytes. An owner that reuses a workspace should replace it when this is large.
func (w *Workspace) Held() int {
	return 16*(cap(w.matches)+cap(w.members)) + 20*cap(w.splices) + 4*(cap(w.starts)+cap(w.order)) +
		cap(w.pieces) + cap(w.text[0]) + cap(w.text[1])
}

// Err returns ErrTooMuchEffort if the operation has exceeded its limit. A single scan or copy still runs to completion,
// but loops that can multiply such work stop at the limit.
func (w *Workspace) Err() error {
	if w.exhausted() {
		return ErrTooMuchEffort
	}
	return nil
}

func (w *Workspace) exhausted() bool { return w.spent > w.limit }

// Spend counts n units of effort, and calls Pause if the current time slice is used up.
func (w *Workspace) Spend(n int) {
	w.spent += int64(n)
	if w.unpaused += n; w.unpaused >= SliceEffort {
		w.pause()
	}
}

// Elapse is like Spend, but does not count toward the limit. Use it for work whose amount may differ between replicas.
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

// Grow is like slices.Grow, but does not touch the new memory of a large buffer, which would be slow.
func Grow(b []byte, n int) []byte {
	if n <= cap(b)-len(b) || len(b)+n <= SliceEffort {
		return slices.Grow(b, n)
	}
	grown := make([]byte, 0, len(b)+max(n, len(b)/2))
	return append(grown, b...)
}

// Append is like the built-in append, but charges effort and pauses during a long copy.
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
