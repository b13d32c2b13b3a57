// Package mywire implements as much of the MySQL and MariaDB client protocol as a cache needs. It appends requests to a
// buffer, and reads replies from [Packets]. All values are text or bytes, and nil is NULL.
//
// A packet consists of one or more frames. All but the last have the maximum length. Numbers are little-endian.
//
//	+------------+--------------+==============+
//	| length (3) | sequence (1) | length bytes |
//	+------------+--------------+==============+
//
// The client doesn't offer LOCAL INFILE, compression or multi-statement requests.
package mywire

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"duva/persist/binreader"
)

// Maximum packet sizes. A larger packet closes the connection.
const (
	MaxLoginBytes  = 64 << 10 // before the server has accepted the login
	MaxPacketBytes = 1 << 30  // the highest possible max_allowed_packet
)

const (
	headerBytes = 4
	frameBytes  = 1<<24 - 1
)

// The first byte of a reply gives its type.
const (
	markOK    = 0x00
	markMore  = 0x01
	markNull  = 0xfb
	markEnd   = 0xfe
	markError = 0xff
)

var errMalformed = errors.New("the server sent a packet that does not fit the protocol of MySQL")

// AppendPacket appends payload as a packet. sequence is the number of its first frame, which is 0 for a command.
func AppendPacket(out []byte, sequence byte, payload []byte) []byte {
	for ; ; sequence++ {
		n := min(len(payload), frameBytes)
		out = append(append(out, byte(n), byte(n>>8), byte(n>>16), sequence), payload[:n]...)
		if payload = payload[n:]; n < frameBytes {
			return out
		}
	}
}

// Scan returns the first packet in the input, and the number of bytes used, which is 0 if the packet is incomplete. It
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

// Error is an error reply from the server.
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

// ParseError returns the *Error in a packet, or nil if the packet is of another kind. An empty packet is malformed.
func ParseError(payload []byte) error {
	f := fields{binreader.At(payload)}
	if f.Little(1) != markError {
		return f.err()
	}
	e := &Error{Code: int(f.Little(2))}
	if len(f.Rest) >= 6 && f.Rest[0] == '#' {
		e.State = string(f.Take(6)[1:])
	}
	e.Message = string(f.Rest)
	return e
}

// fields reads the parts of a packet.
type fields struct{ binreader.Cursor }

// err returns an error if the packet was too short.
func (f *fields) err() error {
	if f.Bad {
		return errMalformed
	}
	return nil
}

// text reads a length-encoded string.
func (f *fields) text() []byte { return f.Take(f.Packed()) }

// name reads a string that ends with a zero byte or with the packet.
func (f *fields) name() string {
	name, rest, _ := bytes.Cut(f.Rest, []byte{0})
	f.Rest = rest
	return string(name)
}
