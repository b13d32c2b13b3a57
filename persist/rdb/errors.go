package rdb

import (
	"errors"
	"fmt"
)

// The causes of an *Error, beside the errors of the io.Reader.
var (
	ErrMagic     = errors.New("not an RDB file: it does not begin with REDIS and four digits, or VALKEY and three")
	ErrVersion   = errors.New("RDB version is not supported")
	ErrTruncated = errors.New("the file ends too early")
	ErrTrailing  = errors.New("bytes after the end")
	ErrChecksum  = errors.New("checksum mismatch")
	ErrOpcode    = errors.New("unknown opcode or type")
	ErrLength    = errors.New("invalid length")
	ErrTooLong   = errors.New("a string is too long")
	ErrLZF       = errors.New("damaged LZF data")
	ErrPacked    = errors.New("damaged")
	ErrScore     = errors.New("a score is not a number")
	ErrType      = errors.New("not supported") // for types that the Reader does not read
	ErrFunction  = errors.New("functions of a release candidate of Redis 7.0 are not supported")
	ErrModule    = errors.New("damaged data of a module")
	ErrDatabase  = errors.New("database number is out of range")
)

// ErrPayload is the error for bytes that RESTORE refuses. Its text is from redis src/cluster.c, restoreCommand.
var ErrPayload = errors.New("DUMP payload version or checksum are wrong")

// Error describes why a file cannot be read, and where.
type Error struct {
	Offset int64  // position of the damaged part in the file
	Key    string // the first keyShown bytes of the current item's key, or ""
	Err    error  // the cause
}

const keyShown = 64

func (e *Error) Error() string {
	if e.Key == "" {
		return fmt.Sprintf("rdb: offset %d: %v", e.Offset, e.Err)
	}
	return fmt.Sprintf("rdb: offset %d: key %q: %v", e.Offset, e.Key, e.Err)
}

func (e *Error) Unwrap() error { return e.Err }
