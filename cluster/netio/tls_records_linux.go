package netio

import (
	"bytes"
	"sync"
)

// recordHeader is the size of a TLS record header: type (1 byte), version (2) and length (2, big-endian).
const recordHeader = 5

// recordCutter keeps the input buffer of crypto/tls down to the size of one record. That buffer never shrinks, and it
// doubles whenever a large record starts after another record in it. So a read that completes a record must not also
// deliver part of the next one. recordCutter holds that part back until the next read, by which time crypto/tls has
// emptied its buffer.
//
// It never holds back a complete record, so socket readiness still covers all input that can be decrypted.
type recordCutter struct {
	header  uint8         // header bytes of the current record seen so far
	length  int           // length parsed so far from the header, then body bytes still to come
	waiting *bytes.Buffer // the bytes held back, always less than one read; nil if none
}

var waitingParts = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// resume reads the bytes that were held back. There must be some.
func (c *recordCutter) resume(p []byte) int {
	n, _ := c.waiting.Read(p)
	if c.waiting.Len() == 0 {
		waitingParts.Put(c.waiting)
		c.waiting = nil
	}
	return c.cut(p[:n])
}

// cut returns how many of the given bytes may be delivered now, and holds back the rest.
func (c *recordCutter) cut(read []byte) (passed int) {
	end := 0 // end of the last complete record
	for at := 0; at < len(read); {
		if c.header < recordHeader {
			c.header++
			c.length = (c.length<<8 | int(read[at])) & 0xffff
			at++
		} else {
			n := min(c.length, len(read)-at)
			c.length -= n
			at += n
		}
		if c.header == recordHeader && c.length == 0 {
			c.header, end = 0, at
		}
	}
	if end == 0 || end == len(read) {
		return len(read)
	}
	*c = recordCutter{waiting: waitingParts.Get().(*bytes.Buffer)}
	c.waiting.Write(read[end:])
	return end
}
