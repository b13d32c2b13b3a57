package clienthints

import (
	"encoding/binary"
	"time"
)

const (
	answerTimeout = 2 * time.Second // after this long without an answer, a Recall restarts with the next node
	maxTimeouts   = 10              // after this many timeouts it gives up, keeping what it has fetched

	recallBytes = 2 * 8 // size of the fields between a frame's header and its list
)

// Recall fetches the last-use times of a shard's keys for a replica that has just started or installed a snapshot.
// Reads are not in the log, so without a recall no node would know which keys are hot after a rolling restart. A Recall
// requests one list at a time from one node. Once it has ended, it supplies lists to other nodes. The zero value has
// not begun.
type Recall struct {
	begun, ended bool
	since        time.Duration // when the recall began or ended

	peer     NodeID
	cursor   uint64
	asking   bool          // a request is in flight, or there is no node to ask
	askedAt  time.Duration // when that request was made
	index    uint64        // wait until this entry is applied, or older writes would overwrite the fetched times
	refusals int
	timeouts int
}

// Ended reports whether the recall is over, so that Ask need not be called again.
func (r *Recall) Ended() bool { return r.ended }

// Ask sends the next request if one is due, and reports whether it did. slot is any hash slot of the shard, and applied
// is the replica's applied index.
func (r *Recall) Ask(links Links, shard, slot int, applied uint64, now time.Duration) bool {
	if !r.begun {
		r.begun, r.since = true, now
	}
	if r.ended || applied < r.index || r.asking && now-r.askedAt < answerTimeout {
		return false
	}
	if r.asking {
		r.timeouts++
		r.cursor = 0
	}
	r.asking, r.askedAt = true, now
	if r.cursor == 0 { // a cursor is valid only on the node that issued it
		holders := links.Holders(slot)
		if r.timeouts == maxTimeouts || r.refusals >= max(1, len(holders)) {
			r.end(now)
		}
		if r.ended || len(holders) == 0 {
			return false
		}
		r.peer = holders[(shard+r.refusals+r.timeouts)%len(holders)]
	}
	links.Send(r.peer, recallFrame(askUsesFrame, shard, r.cursor, uint64(now-r.since)))
	return true
}

func (r *Recall) end(now time.Duration) { *r = Recall{begun: true, ended: true, since: now} }

// UseLister is cache.Space.AppendUses for one shard.
type UseLister func(dst []byte, cursor uint64) (list []byte, next uint64)

// HandleFrame handles a frame that RecallShard has assigned to this shard. If the frame is a request, HandleFrame
// answers it. If it is an answer, HandleFrame returns the list to apply, if any.
func (r *Recall) HandleFrame(links Links, from NodeID, frame []byte, applied uint64, now time.Duration,
	uses UseLister) []byte {
	k, shard, body := parse(frame)
	cursor, number, list := binary.LittleEndian.Uint64(body), binary.LittleEndian.Uint64(body[8:]), body[recallBytes:]
	if k == askUsesFrame {
		answer := recallFrame(usesFrame, int(shard), 0, applied)
		// In a request, number is the age of the requester's recall. Send a list only if ours ended before that one
		// began: replicas that started together, for example after a split, have nothing to tell each other.
		if r.ended && now-r.since > time.Duration(number) {
			answer, cursor = uses(answer, cursor)
			binary.LittleEndian.PutUint64(answer[headBytes:], cursor)
		}
		links.Send(from, answer)
		return nil
	}
	if !r.asking || from != r.peer {
		return nil
	}
	r.asking = false
	switch {
	case len(list) == 0:
		r.refusals++
		r.cursor = 0
	case r.index == 0 && applied < number:
		r.index = number
		return nil
	case cursor == 0:
		r.end(now)
	default:
		r.cursor, r.index = cursor, applied
	}
	return list
}

func recallFrame(k kind, shard int, cursor, number uint64) []byte {
	frame := binary.LittleEndian.AppendUint64(newFrame(k, uint64(shard), nil), cursor)
	return binary.LittleEndian.AppendUint64(frame, number)
}

// RecallShard reports whether a frame is for a Recall, and if so, for which shard.
func RecallShard(frame []byte) (shard int, ok bool) {
	k, number, body := parse(frame)
	return int(number), (k == askUsesFrame || k == usesFrame) && len(body) >= recallBytes
}
