package rdb

import (
	"encoding/binary"
	"fmt"
)

// PayloadTypeName returns the name that TYPE would give the value in a DUMP payload, if that is an array or a module
// value. Otherwise it returns "". It does not validate the payload.
func PayloadTypeName(p []byte) string {
	const longLength = 0x81 // precedes a module's 64-bit ID
	switch {
	case len(p) < 10:
		return ""
	case PayloadType(p) == typeArray:
		return "array"
	case PayloadType(p) == TypeModule && p[1] == longLength:
		return moduleName(binary.BigEndian.Uint64(p[2:]))
	}
	return ""
}

// RefusePayload returns the error of a reader that lacks the type of the array or module value in a DUMP payload.
func RefusePayload(p []byte) error {
	if _, err := payloadSource(p, 0, nil); err != nil {
		return err
	}
	return &Error{Err: fmt.Errorf("%v: %w", PayloadType(p), ErrType)}
}
