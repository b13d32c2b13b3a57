package search

import "time"

// temporaryLevel is the first level on which an index can be TEMPORARY.
const temporaryLevel = 7

// maxIdleSeconds is a century. A larger argument of TEMPORARY counts as this one, so that no deadline overflows.
const maxIdleSeconds = 100 * 365 * 24 * 60 * 60

// IdleLimit returns the time without a use after which the index expires, or 0 if it is not TEMPORARY.
func (d *Definition) IdleLimit() time.Duration { return d.idleLimit }

// NoteUse notes a query, or a change of a covered key.
func (d *Definition) NoteUse() {
	if !d.used.Load() { // a store would take the cache line from the other processors
		d.used.Store(true)
	}
}

// TakeUse reports whether NoteUse has been called since the last TakeUse.
func (d *Definition) TakeUse() bool { return d.used.Swap(false) }
