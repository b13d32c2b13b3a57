package netio

import (
	"bytes"
	"sync"
)

// recordHeader is the size of the header of a TLS record: its type (1), version (2) and length (2, big-endian).
const recordHeader = 5

// recordCutter keeps the input buffer of crypto/tls as small as one record. That buffer never shrinks, and it doubles
// whenever a large record begins behind another one in it. So a read that completes a record does not also deliver a
// part of the next one. That part waits here until the next read, for which crypto/tls has emptied its buffer.
//
// No complete record ever waits here, so the socket still reports all input that can become text.
type recordCutter struct {
	header  uint8         // bytes of the present record's header that have passed
	length  int           // as far as these bytes show it, and then the bytes of the record that have yet to pass
	waiting *bytes.Buffer // nil: nothing waits; it has less than one read
}

var waitingParts = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// resume reads the bytes that wait, of which there must be some.
func (c *recordCutter) resume(p []byte) int {
	n, _ := c.waiting.Read(p)
	if c.waiting.Len() == 0 {
		waitingParts.Put(c.waiting)
		c.waiting = nil
	}
	return c.cut(p[:n])
}

// cut returns how many bytes of a read may pass now, and keeps the others.
func (c *recordCutter) cut(read []byte) (passed int) {
	end := 0 // of the last complete record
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
