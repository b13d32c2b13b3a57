package clienthints

import (
	"encoding/binary"
	"time"
)

// NodeID identifies a member.
type NodeID = [20]byte

// Links carries frames to the other members. Frames may be lost, but usually arrive in order.
type Links interface {
	// Peers returns the other members that understand hints.
	Peers() []NodeID
	// Holders returns the peers that are assigned a replica of the shard that owns a hash slot.
	Holders(slot int) []NodeID
	// Send sends a frame, which must not be modified afterwards.
	Send(to NodeID, frame []byte)
}

// Period is the interval between calls to Reads.Send, and between calls to Board.Tick.
const Period = 100 * time.Millisecond

type kind byte

const (
	readsFrame kind = iota + 1
	receiptFrame
	changesFrame
	allFrame
	missedFrame
	askUsesFrame
	usesFrame
)

const headBytes = 1 + 8

func newFrame(k kind, number uint64, body []byte) []byte {
	frame := append(make([]byte, 0, headBytes+len(body)), byte(k))
	return append(binary.LittleEndian.AppendUint64(frame, number), body...)
}

// parse returns the parts of a frame. The kind is 0 if the frame is too short.
func parse(frame []byte) (k kind, number uint64, body []byte) {
	if len(frame) < headBytes {
		return 0, 0, nil
	}
	return kind(frame[0]), binary.LittleEndian.Uint64(frame[1:]), frame[headBytes:]
}

// IsForReads reports whether a frame is for Reads. All other frames are for a Recall or a Board.
func IsForReads(frame []byte) bool {
	k, _, _ := parse(frame)
	return k == readsFrame || k == receiptFrame
}
