package clienthints

import (
	"maps"
	"slices"
	"time"
)

const (
	// MaxReadBytes limits the list of reads that is sent to a node in each Period, to about 3,000 keys of 20 bytes.
	// Further reads are not reported.
	MaxReadBytes = 64 << 10

	minReadBytes   = 8 << 10               // the size limit never drops below this, however slow the link
	maxDelay       = 25 * time.Millisecond // a round trip this much slower than the fastest halves the limit
	receiptTimeout = time.Second           // after this long without a receipt, the limit is minReadBytes
)

// Reads exchanges lists of recently read keys. The lists share a connection with the log, so they are truncated when
// their receipts (acknowledgments) arrive late.
type Reads struct {
	links Links
	paces map[NodeID]pace
}

// pace is the congestion control state of the link to one node.
type pace struct {
	bytes    int           // size limit for the next list
	quickest time.Duration // the fastest round trip so far
	heard    time.Duration // when the last receipt arrived
}

// NewReads returns a Reads that sends and receives over links.
func NewReads(links Links) *Reads { return &Reads{links: links, paces: map[NodeID]pace{}} }

// Send sends each peer a copy of its list, truncated to the link's current limit.
func (r *Reads) Send(lists map[NodeID][]byte, now time.Duration) {
	peers := r.links.Peers()
	maps.DeleteFunc(r.paces, func(id NodeID, _ pace) bool { return !slices.Contains(peers, id) })
	for _, id := range peers {
		p, list := r.paces[id], lists[id]
		if len(list) == 0 {
			continue
		}
		if now-p.heard > receiptTimeout {
			p.bytes = 0
		}
		r.links.Send(id, newFrame(readsFrame, uint64(now), list[:min(len(list), max(p.bytes, minReadBytes))]))
	}
}

// HandleFrame handles a frame from another node, and returns its list of reads if it has one.
func (r *Reads) HandleFrame(from NodeID, frame []byte, now time.Duration) (list []byte) {
	k, sent, body := parse(frame)
	switch trip := now - time.Duration(sent); {
	case k == readsFrame:
		r.links.Send(from, newFrame(receiptFrame, sent, nil))
		return body
	case k == receiptFrame && trip >= 0:
		p, known := r.paces[from]
		if !known {
			p = pace{bytes: minReadBytes, quickest: trip}
		}
		p.quickest, p.heard = min(p.quickest, trip), now
		if trip > p.quickest+maxDelay {
			p.bytes = max(p.bytes/2, minReadBytes)
		} else {
			p.bytes = min(p.bytes+minReadBytes, MaxReadBytes)
		}
		r.paces[from] = p
	}
	return nil
}
