package search

import "time"

// maxIdleSeconds is a century. A larger TEMPORARY argument is clamped to it, so that expiration times cannot overflow.
const maxIdleSeconds = 100 * 365 * 24 * 60 * 60

// IdleLimit returns how long the index may go unused before it expires, or 0 if it is not TEMPORARY.
func (d *Definition) IdleLimit() time.Duration { return d.idleLimit }

// NoteUse records that the index was queried, or that a key it covers has changed.
func (d *Definition) NoteUse() {
	if !d.used.Load() { // an unconditional store would bounce the cache line between cores
		d.used.Store(true)
	}
}

// TakeUse reports whether NoteUse has been called since the last TakeUse.
func (d *Definition) TakeUse() bool { return d.used.Swap(false) }
