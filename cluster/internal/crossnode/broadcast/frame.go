package broadcast

import (
	"encoding/binary"
	"time"
)

type kind uint8

const (
	message kind = iota + 1
	probe
	receipt
)

type flags uint8

const (
	sharded flags = 1 << iota // message: the channel is a shard channel
	counted                   // message: the sender waits for a receipt. Receipt: it answers such a message
	lacking                   // receipt: the receiver lacks messages that the probe has named
)

// frame is the decoded form of all three kinds.
type frame struct {
	kind   kind
	flags  flags
	stream uint64

	// number is that of the message, of the last one sent (probe), or of the last one accepted (receipt).
	number uint64
	// count is the length of the channel (message), the number of messages that cannot be repeated (probe), or the
	// number of subscribers (receipt).
	count uint64
	// time is the age of the stream's process when it sent the message or probe. A receipt returns it.
	time time.Duration

	channel, text []byte
}

const headBytes = 1 + 1 + 4*8

func (f frame) encode() []byte {
	b := append(make([]byte, 0, headBytes+len(f.channel)+len(f.text)), byte(f.kind), byte(f.flags))
	for _, n := range [...]uint64{f.stream, f.number, f.count, uint64(f.time)} {
		b = binary.LittleEndian.AppendUint64(b, n)
	}
	return append(append(b, f.channel...), f.text...)
}

// parse decodes a frame. Its channel and text alias b.
func parse(b []byte) (f frame, ok bool) {
	if len(b) < headBytes {
		return frame{}, false
	}
	word := func(i int) uint64 { return binary.LittleEndian.Uint64(b[2+8*i:]) }
	f = frame{kind: kind(b[0]), flags: flags(b[1]), stream: word(0), number: word(1), count: word(2)}
	f.time, f.text = time.Duration(word(3)), b[headBytes:]
	if f.kind != message {
		return f, true
	}
	if f.count > uint64(len(f.text)) {
		return frame{}, false
	}
	f.channel, f.text = f.text[:f.count], f.text[f.count:]
	return f, true
}

// Awaited reports whether a frame is a message whose publisher waits for the receipts, or such a receipt.
func Awaited(b []byte) bool { return len(b) >= headBytes && flags(b[1])&counted != 0 }
