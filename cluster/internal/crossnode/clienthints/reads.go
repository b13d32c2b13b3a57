package clienthints

import (
	"maps"
	"slices"
	"time"
)

const (
	// MostReadBytes limits the list of one Period: some 3,000 keys of 20 bytes. Other nodes miss further reads.
	MostReadBytes = 64 << 10

	leastReadBytes = 8 << 10               // of each list that a node gets however slow its link is
	mostDelay      = 25 * time.Millisecond // beyond the quickest receipt; a later one halves the next list
	receiptTerm    = time.Second           // without any receipt for so long, a node gets the shortest lists
)

// Reads sends lists of reads. They share a connection with the log, so they are cut when their receipts come late.
type Reads struct {
	links Links
	paces map[NodeID]pace
}

// pace is the state of the link to one node.
type pace struct {
	bytes    int           // of the next list, at most
	quickest time.Duration // round trip
	heard    time.Duration // when the last receipt came
}

// NewReads returns the sender and receiver of one node.
func NewReads(links Links) *Reads { return &Reads{links: links, paces: map[NodeID]pace{}} }

// Send sends each peer a copy of its list, or of the beginning.
func (r *Reads) Send(lists map[NodeID][]byte, now time.Duration) {
	peers := r.links.Peers()
	maps.DeleteFunc(r.paces, func(id NodeID, _ pace) bool { return !slices.Contains(peers, id) })
	for _, id := range peers {
		p, list := r.paces[id], lists[id]
		if len(list) == 0 {
			continue
		}
		if now-p.heard > receiptTerm {
			p.bytes = 0
		}
		r.links.Send(id, newFrame(readsFrame, uint64(now), list[:min(len(list), max(p.bytes, leastReadBytes))]))
	}
}

// Hear takes any frame of another node. It returns the list of reads, if the frame has one.
func (r *Reads) Hear(from NodeID, frame []byte, now time.Duration) (list []byte) {
	k, sent, body := parse(frame)
	switch trip := now - time.Duration(sent); {
	case k == readsFrame:
		r.links.Send(from, newFrame(receiptFrame, sent, nil))
		return body
	case k == receiptFrame && trip >= 0:
		p, known := r.paces[from]
		if !known {
			p = pace{bytes: leastReadBytes, quickest: trip}
		}
		p.quickest, p.heard = min(p.quickest, trip), now
		if trip > p.quickest+mostDelay {
			p.bytes = max(p.bytes/2, leastReadBytes)
		} else {
			p.bytes = min(p.bytes+leastReadBytes, MostReadBytes)
		}
		r.paces[from] = p
	}
	return nil
}
