// Package mywire is the client's side of the protocol of MySQL and MariaDB, as far as a cache needs it. It appends
// requests to a buffer and reads replies from [Packets]. All values are text or bytes, and nil is NULL.
//
// A packet has one or more frames. Each but the last has the greatest length. Numbers are little-endian.
//
//	+------------+--------------+==============+
//	| length (3) | sequence (1) | length bytes |
//	+------------+--------------+==============+
//
// The client offers neither LOCAL INFILE, compression nor several statements in one request.
package mywire

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
)

// The limits of a packet. A larger one ends its connection.
const (
	LoginBytes  = 64 << 10 // before the server has accepted the login
	PacketBytes = 1 << 30  // the greatest max_allowed_packet of a server
)

const (
	headerBytes = 4
	frameBytes  = 1<<24 - 1
)

// The first bytes of replies.
const (
	markOK    = 0x00
	markMore  = 0x01
	markNull  = 0xfb
	markEnd   = 0xfe
	markError = 0xff
)

var errMalformed = errors.New("the server sent a packet that does not fit the protocol of MySQL")

// AppendPacket appends a packet whose first frame has a sequence number. That of a command is 0.
func AppendPacket(out []byte, sequence byte, payload []byte) []byte {
	for ; ; sequence++ {
		n := min(len(payload), frameBytes)
		out = append(append(out, byte(n), byte(n>>8), byte(n>>16), sequence), payload[:n]...)
		if payload = payload[n:]; n < frameBytes {
			return out
		}
	}
}

// Scan returns the first packet in the input, and the number of bytes used, which is 0 if it is not complete yet. It
// joins the frames of a complete packet in place.
func Scan(in []byte, limit int) (payload []byte, sequence byte, used int, err error) {
	size := 0
	for n := frameBytes; n == frameBytes; used += headerBytes + n {
		if len(in) < used+headerBytes {
			return nil, 0, 0, nil
		}
		n, sequence = int(in[used])|int(in[used+1])<<8|int(in[used+2])<<16, in[used+3]
		if size += n; size > limit {
			return nil, 0, 0, fmt.Errorf("%w: it has more than %d bytes", errMalformed, limit)
		}
	}
	if len(in) < used {
		return nil, 0, 0, nil
	}
	payload = in[headerBytes : headerBytes+min(size, frameBytes)]
	for at := 2*headerBytes + frameBytes; at < used; at += headerBytes + frameBytes {
		payload = append(payload, in[at:min(at+frameBytes, used)]...)
	}
	return payload, sequence, used, nil
}

// Error is the refusal of a request by the server.
type Error struct {
	Code    int
	State   string // the SQLSTATE, or ""
	Message string
}

func (e *Error) Error() string { return e.Message }

// HasCode reports whether err is an *Error with one of the codes.
func HasCode(err error, codes ...int) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && slices.Contains(codes, e.Code)
}

// ParseError returns the *Error in a packet, or nil if the packet is of another kind.
func ParseError(payload []byte) error {
	f := fields{rest: payload}
	if f.fixed(1) != markError {
		return f.err
	}
	e := &Error{Code: int(f.fixed(2))}
	if len(f.rest) >= 6 && f.rest[0] == '#' {
		e.State = string(f.take(6)[1:])
	}
	e.Message = string(f.rest)
	return e
}

// fields reads the parts of a packet. Beyond its end, they are zero and err is set.
type fields struct {
	rest []byte
	err  error
}

func (f *fields) take(n uint64) (part []byte) {
	if n > uint64(len(f.rest)) {
		f.rest, f.err = nil, errMalformed
		return nil
	}
	part, f.rest = f.rest[:n:n], f.rest[n:]
	return part
}

// fixed reads a number with a known size.
func (f *fields) fixed(size uint64) (n uint64) {
	for i, b := range f.take(size) {
		n |= uint64(b) << (8 * i)
	}
	return n
}

// number reads a length-encoded integer.
func (f *fields) number() uint64 {
	switch first := f.fixed(1); first {
	case 0xfc:
		return f.fixed(2)
	case 0xfd:
		return f.fixed(3)
	case 0xfe:
		return f.fixed(8)
	default:
		return first
	}
}

// text reads a length-encoded string.
func (f *fields) text() []byte { return f.take(f.number()) }

// name reads a string that ends with a zero byte or with the packet.
func (f *fields) name() string {
	name, rest, _ := bytes.Cut(f.rest, []byte{0})
	f.rest = rest
	return string(name)
}
