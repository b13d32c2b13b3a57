package replica

import "sync/atomic"

// appliedAhead tells whether the log has written all entries that the state machines have received. A leader applies an
// entry as soon as a quorum has stored it, and that quorum need not include the leader. Both fields hold the number of
// a Save; see driver.saves.
type appliedAhead struct {
	needed  atomic.Uint64 // the Saves up to this one include all entries that were applied before they were written
	written atomic.Uint64 // the log has written the Saves up to this one
}

// LogLags reports whether this node has applied entries that its log has not written yet.
func (h *Host) LogLags() bool { return h.ahead.needed.Load() > h.ahead.written.Load() }

// handedOver returns the number up to which all Saves have been put in a batch.
func (d *driver) handedOver() uint64 {
	if len(d.saving) > 0 { // the first group has the oldest Save
		return d.saving[0].unsaved.first - 1
	}
	return d.saves
}
