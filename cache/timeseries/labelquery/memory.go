package labelquery

const (
	// memoryPerByte is the memory that a query needs for each byte of its records. The rest is for its rows, the reply and
	// garbage.
	memoryPerByte = 4

	// stepBytes is how far a result grows between two reservations. The first step needs none, so large queries cannot
	// make small ones fail.
	stepBytes = 64 << 10
)

// Memory is the free memory that concurrent queries share. It is safe for concurrent use.
type Memory interface {
	// Reserve reports whether the bytes are available. If so, the caller must release them later.
	Reserve(bytes int64) bool
	Release(bytes int64)
}

// FitInto limits the result to an amount of memory that no other query uses.
func (r *Result) FitInto(free int64) { r.limit = int(min(free/memoryPerByte, MaxBytes)) }

// DrawFrom makes the result reserve its memory as it grows. The caller must call Release when the query has ended.
func (r *Result) DrawFrom(m Memory) { r.memory, r.limit = m, stepBytes }

// raiseLimit tries to reserve the memory for a result of the given size.
func (r *Result) raiseLimit(bytes int) (ok bool) {
	more := max(bytes-r.limit, stepBytes)
	if r.memory == nil || !r.memory.Reserve(int64(more)*memoryPerByte) {
		return false
	}
	r.limit += more
	r.reserved += int64(more) * memoryPerByte
	return true
}

// Release returns the reserved memory. Calling it again has no effect.
func (r *Result) Release() {
	if r.reserved > 0 {
		r.memory.Release(r.reserved)
		r.reserved = 0
	}
}
