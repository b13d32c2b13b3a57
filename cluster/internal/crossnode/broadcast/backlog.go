package broadcast

import "slices"

// Publishers do not wait for a node that has stalled, so its messages pile up in the link. This file measures them for
// the memory of the sender.

const (
	backlogStep = 1 << 20                // the unit in which a backlog is measured
	mostSteps   = MaxBytes / backlogStep // a link drops what exceeds this, so it does not count
	socketSteps = 4                      // the send buffer of Linux takes so much out of the process
	sharedFrame = 16 << 10               // from this length on, links share a frame: see peer.Shared
)

// backlog measures the messages on a connection that its peer has not confirmed.
type backlog struct {
	steps []uint64 // the number of the message that has completed each step
	bytes int      // of the step under way
}

func (b *backlog) add(number uint64, bytes int) {
	for b.bytes += bytes; b.bytes >= backlogStep; b.bytes -= backlogStep {
		if len(b.steps) < mostSteps {
			b.steps = append(b.steps, number)
		}
	}
}

func (b *backlog) confirm(number uint64) {
	confirmed, _ := slices.BinarySearch(b.steps, number+1)
	b.steps = slices.Delete(b.steps, 0, confirmed)
}

// stalled reports whether a peer is connected, but no publisher waits for it.
func (r *receiver) stalled() bool { return r.Link != 0 && (!r.Heard || r.late) }

// stalledBytes returns the memory for the backlog of a stalled peer, and otherwise 0.
func (r *receiver) stalledBytes() int64 {
	if !r.stalled() {
		return 0
	}
	return int64(max(0, len(r.backlog.steps)-socketSteps)) * backlogStep
}

// backlogShare returns what a frame adds to each backlog. Links copy a short frame, but share a long one.
func (h *Hub) backlogShare(frame []byte) int {
	if len(frame) < sharedFrame {
		return len(frame)
	}
	stalled := 0
	for i := range h.receivers {
		if h.receivers[i].stalled() {
			stalled++
		}
	}
	return len(frame) / max(1, stalled)
}

// Backlog returns the memory of the messages that stalled peers have not read.
func (h *Hub) Backlog() (bytes int64) {
	for i := range h.receivers {
		bytes += h.receivers[i].stalledBytes()
	}
	return bytes
}
