package resp

import (
	"cmp"
	"math"
)

// OwnedBytes is the length from which an argument gets its own buffer. The parser never reuses such a buffer, so
// the receiver may keep the argument without copying it.
const OwnedBytes = 24 << 10

// Limits restrict the commands of a client. A field that is 0 means the default, so the zero value is right for an
// authenticated client.
type Limits struct {
	MaxBulk int // bytes of one argument; default 512 MiB (proto-max-bulk-len)

	// Unauthenticated restricts a client before AUTH to commands of 10 arguments and 1 KiB in total. These limits
	// have error texts of their own. Redis allows 16,384 bytes for each argument.
	Unauthenticated bool
}

const (
	defaultMaxBulk = 512 << 20
	maxLine        = 64 << 10 // bytes without its end
	maxArgs        = math.MaxInt32

	unauthenticatedArgs   = 10
	unauthenticatedBytes  = 1 << 10 // a password has at most 512 bytes
	unauthenticatedNumber = 64      // length of a line with a number
)

func (l Limits) withDefaults() Limits {
	l.MaxBulk = cmp.Or(l.MaxBulk, defaultMaxBulk)
	return l
}

// maxInline returns the maximum length of an inline command.
func (l *Limits) maxInline() int {
	if l.Unauthenticated {
		return unauthenticatedBytes
	}
	return maxLine
}

// maxNumber returns the maximum length of a line with a number.
func (l *Limits) maxNumber() int {
	if l.Unauthenticated {
		return unauthenticatedNumber
	}
	return maxLine
}

// multibulk checks the announced number of arguments.
func (l *Limits) multibulk(n int64) *ProtocolError {
	switch {
	case n > maxArgs:
		return errMultibulkLength
	case l.Unauthenticated && n > unauthenticatedArgs:
		return errMultibulkUnauth
	}
	return nil
}

// bulk checks the announced length of an argument. before is the length of its command up to there.
func (l *Limits) bulk(n int64, before int) *ProtocolError {
	switch {
	case n < 0 || n > int64(l.MaxBulk):
		return errBulkLength
	case l.Unauthenticated && int64(before)+n > unauthenticatedBytes:
		return errBulkUnauth
	}
	return nil
}
