package broadcast

import (
	"bytes"
	"encoding/binary"
	"time"
)

type kind uint8

const (
	message kind = iota + 1
	probe
	receipt
	handover // see Hub.HandOver
	takeover // the answer to a handover
	relay    // a message outside any stream; see Hub.Relay. Release 0.6.0 ignores it
)

type flags uint8

const (
	sharded flags = 1 << iota // message: the channel is a shard channel
	counted                   // message: the sender wants a receipt; receipt: it answers such a message
	lacking                   // receipt: the receiver is missing messages that the probe announced
	placed                    // message: it includes places
	caused                    // message: it includes causes
	holding                   // message: its publisher will wait at least holdTime for this receiver's receipt
	leading                   // probe: its text starts with heads; see appendHeads
)

// frame is a decoded frame of any kind.
type frame struct {
	kind   kind
	flags  flags
	stream uint64

	// number is a sequence number: the message's own, the last one sent (probe, handover), or the last one accepted
	// (receipt, takeover).
	number uint64
	// count is the length of the channel name (message), the number of messages that can no longer be resent (probe),
	// or the number of subscribers (counted receipt). In other receipts, it is the number of the last message that the
	// acknowledging node has itself sent. Releases before 0.9.0 send 0 in that case, and ignore the field.
	count uint64
	// time is the sender's process uptime when it sent the message or probe. A receipt echoes it.
	time time.Duration

	place, after  Place
	causes        []byte // see appendCauses
	channel, text []byte
}

const (
	headBytes  = 1 + 1 + 4*8
	placeBytes = 4 + 4 + 8 + 8
)

// frameOf returns a frame with m's channel, text and places, and the given causes.
func frameOf(k kind, m *Message, causes []Cause, now time.Duration) frame {
	f := frame{kind: k, count: uint64(len(m.Channel)), channel: m.Channel, text: m.Text}
	if f.causes = appendCauses(nil, causes, now); f.causes != nil {
		f.flags |= caused
	}
	if m.Shard {
		f.flags |= sharded
	}
	if m.placed() {
		f.flags, f.place, f.after = f.flags|placed, m.Place, m.After
	}
	return f
}

// message converts the frame to a Message.
func (f frame) message(now time.Duration) Message {
	return Message{Channel: f.channel, Text: f.text, Shard: f.flags&sharded != 0, Place: f.place, After: f.after,
		Stream: f.stream, Number: f.number, Causes: parseCauses(f.causes, now)}
}

// withoutHolding returns an encoded frame with the holding flag cleared. It does not modify b.
func withoutHolding(b []byte) []byte {
	if flags(b[1])&holding != 0 {
		b = bytes.Clone(b)
		b[1] &^= byte(holding)
	}
	return b
}

func (f frame) encode() []byte {
	b := make([]byte, 0, headBytes+2*placeBytes+2+len(f.causes)+len(f.channel)+len(f.text))
	b = append(b, byte(f.kind), byte(f.flags))
	for _, n := range [...]uint64{f.stream, f.number, f.count, uint64(f.time)} {
		b = binary.LittleEndian.AppendUint64(b, n)
	}
	if f.flags&placed != 0 {
		b = appendPlace(appendPlace(b, f.place), f.after)
	}
	if f.flags&caused != 0 {
		b = append(binary.LittleEndian.AppendUint16(b, uint16(len(f.causes))), f.causes...)
	}
	return append(append(b, f.channel...), f.text...)
}

// indexBits is the width of an encoded Place.Index.
const indexBits = 48

// appendPlace appends the encoding of p. A release without epochs reads log and epoch as the high bytes of the
// preceding fields, which is harmless because they are 0 at its levels.
//
//	| shard (2) | log (2) | number (4) | index (6) | epoch (2) | time (8) |
func appendPlace(b []byte, p Place) []byte {
	le := binary.LittleEndian
	b = le.AppendUint32(le.AppendUint16(le.AppendUint16(b, uint16(p.Shard)), p.Log), p.Number)
	return le.AppendUint64(le.AppendUint64(b, p.Index|uint64(p.Epoch)<<indexBits), uint64(p.Time))
}

func parsePlace(b []byte) Place {
	le := binary.LittleEndian
	return Place{
		Shard: uint32(le.Uint16(b)), Log: le.Uint16(b[2:]), Number: le.Uint32(b[4:]),
		Index: le.Uint64(b[8:]) & (1<<indexBits - 1), Epoch: le.Uint16(b[14:]), Time: int64(le.Uint64(b[16:])),
	}
}

func parsePlaces(b []byte) (places []Place) {
	for ; len(b) >= placeBytes; b = b[placeBytes:] {
		places = append(places, parsePlace(b))
	}
	return places
}

// appendHeads appends a count (2), and then each head's shard (2) and place.
func appendHeads(b []byte, heads []Head) []byte {
	b = binary.LittleEndian.AppendUint16(b, uint16(len(heads)))
	for _, h := range heads {
		b = appendPlace(binary.LittleEndian.AppendUint16(b, uint16(h.Shard)), h.Last)
	}
	return b
}

// cutHeads is the inverse of appendHeads. It also returns the rest of b.
func cutHeads(b []byte) (heads []Head, rest []byte) {
	if len(b) < 2 {
		return nil, nil
	}
	count := int(binary.LittleEndian.Uint16(b))
	for rest = b[2:]; len(heads) < count && len(rest) >= 2+placeBytes; rest = rest[2+placeBytes:] {
		heads = append(heads, Head{uint32(binary.LittleEndian.Uint16(rest)), parsePlace(rest[2:])})
	}
	return heads, rest
}

// cutPlaces splits a probe's text after its first list of places, which is prefixed with a count.
func cutPlaces(text []byte) (places, rest []byte) {
	if len(text) < 4 { // release 0.6.0 sends no text
		return nil, nil
	}
	end := min(4+placeBytes*uint64(binary.LittleEndian.Uint32(text)), uint64(len(text)))
	return text[4:end], text[end:]
}

// parse decodes a frame. Its channel and text alias b.
func parse(b []byte) (f frame, ok bool) {
	if len(b) < headBytes {
		return frame{}, false
	}
	word := func(i int) uint64 { return binary.LittleEndian.Uint64(b[2+8*i:]) }
	f = frame{kind: kind(b[0]), flags: flags(b[1]), stream: word(0), number: word(1), count: word(2)}
	f.time, f.text = time.Duration(word(3)), b[headBytes:]
	if f.kind != message && f.kind != relay {
		return f, f.flags&(placed|caused) == 0
	}
	if f.flags&placed != 0 {
		if len(f.text) < 2*placeBytes {
			return frame{}, false
		}
		f.place, f.after, f.text = parsePlace(f.text), parsePlace(f.text[placeBytes:]), f.text[2*placeBytes:]
	}
	if f.flags&caused != 0 {
		if len(f.text) < 2 || len(f.text)-2 < int(binary.LittleEndian.Uint16(f.text)) {
			return frame{}, false
		}
		end := 2 + int(binary.LittleEndian.Uint16(f.text))
		f.causes, f.text = f.text[2:end], f.text[end:]
	}
	if f.count > uint64(len(f.text)) {
		return frame{}, false
	}
	f.channel, f.text = f.text[:f.count], f.text[f.count:]
	return f, true
}

// Awaited reports whether a frame is a message whose publisher waits for the receipts, or such a receipt.
func Awaited(b []byte) bool { return len(b) >= headBytes && flags(b[1])&counted != 0 }
