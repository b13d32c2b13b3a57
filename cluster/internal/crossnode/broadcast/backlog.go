package broadcast

import "slices"

// Publishers do not wait for a node that has stalled, so its messages pile up in the link. This file measures them for
// the memory of the sender.

const (
	backlogStep = 1 << 20                // the unit in which a backlog is measured
	mostSteps   = MaxBytes / backlogStep // a link drops what exceeds this, so it does not count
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

// stalledBytes returns the backlog of a connected peer for which no publisher waits, and otherwise 0.
func (r *receiver) stalledBytes() int64 {
	if r.Link == 0 || r.Heard && !r.late {
		return 0
	}
	return int64(len(r.backlog.steps)) * backlogStep
}

// Backlog returns the bytes of the messages that stalled peers have not read.
func (h *Hub) Backlog() (bytes int64) {
	for i := range h.receivers {
		bytes += h.receivers[i].stalledBytes()
	}
	return bytes
}
