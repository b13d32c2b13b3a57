package clienthints

import (
	"encoding/binary"
	"time"
)

const (
	answerTerm   = 2 * time.Second // without an answer for so long, a Recall begins again with the next node
	mostSilences = 10              // after so many terms it gives up, and the replica keeps the uses that it has

	recallBytes = 2 * 8 // of a frame, between its head and its list
)

// Recall fetches the last uses of a shard's keys for a replica that has started or has installed a snapshot. Its log
// has no reads, so after a rolling restart no node would know which keys are in use. It asks one node for one list at
// a time, and answers the questions of others once it has ended. The zero value has not begun.
type Recall struct {
	begun, ended bool
	since        time.Duration // when it has begun, or ended

	peer     NodeID
	cursor   uint64
	asking   bool          // a question is under way, or there is no node to ask
	askedAt  time.Duration // the time of that question
	index    uint64        // that the replica must have applied, or older writes would overwrite the uses
	refusals int
	silences int
}

// Ended reports whether the recall needs no further call of Ask.
func (r *Recall) Ended() bool { return r.ended }

// Ask sends the next question if it is due, and reports whether it has. slot is one of the shard, and applied is the
// index of the replica's last entry.
func (r *Recall) Ask(links Links, shard, slot int, applied uint64, now time.Duration) bool {
	if !r.begun {
		r.begun, r.since = true, now
	}
	if r.ended || applied < r.index || r.asking && now-r.askedAt < answerTerm {
		return false
	}
	if r.asking {
		r.silences++
		r.cursor = 0
	}
	r.asking, r.askedAt = true, now
	if r.cursor == 0 { // a cursor is valid at one node only
		holders := links.Holders(slot)
		if r.silences == mostSilences || r.refusals >= max(1, len(holders)) {
			r.end(now)
		}
		if r.ended || len(holders) == 0 {
			return false
		}
		r.peer = holders[(shard+r.refusals+r.silences)%len(holders)]
	}
	links.Send(r.peer, recallFrame(askUsesFrame, shard, r.cursor, uint64(now-r.since)))
	return true
}

func (r *Recall) end(now time.Duration) { *r = Recall{begun: true, ended: true, since: now} }

// UseLister is cache.Space.AppendUses for one shard.
type UseLister func(dst []byte, cursor uint64) (list []byte, next uint64)

// Hear takes a frame for which OfRecall has named its shard. It answers a question, and returns the list of an answer.
func (r *Recall) Hear(links Links, from NodeID, frame []byte, applied uint64, now time.Duration,
	uses UseLister) []byte {
	k, shard, body := parse(frame)
	cursor, number, list := binary.LittleEndian.Uint64(body), binary.LittleEndian.Uint64(body[8:]), body[recallBytes:]
	if k == askUsesFrame {
		answer := recallFrame(usesFrame, int(shard), 0, applied)
		// Replicas that have begun together, as after a split, have nothing to tell each other.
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

// OfRecall reports whether a frame is for the Recall of a shard.
func OfRecall(frame []byte) (shard int, ok bool) {
	k, number, body := parse(frame)
	return int(number), (k == askUsesFrame || k == usesFrame) && len(body) >= recallBytes
}
