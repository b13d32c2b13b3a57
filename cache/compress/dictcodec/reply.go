package dictcodec

import "slices"

// Pack implements resp.Codec. It uses a fresh Encoder, because a reused one's output depends on the values that it
// encoded before.
func (d *Dictionary) Pack(value []byte) []byte {
	if !Promising(value) {
		return value
	}
	length, maxLen := len(value), len(value)*3/4
	value = slices.Grow(value, 2*(length+Slack))
	spare := value[length:cap(value)]
	e := Encoder{out: spare[:0:length], check: spare[length:]}
	if packed, ok := e.Encode(d, value, maxLen); ok {
		return append(value, packed...)
	}
	return value
}

// Unpack implements resp.Codec. The packed bytes must have been produced by Encode or validated by Check.
func (d *Dictionary) Unpack(dst, packed []byte, length int) []byte {
	dst = slices.Grow(dst, length+Slack)
	end := len(dst) + length
	if _, ok := d.Decode(dst[len(dst):end+Slack], packed); !ok {
		panic("dense: a compressed value of a reply is damaged in memory")
	}
	return dst[:end]
}
