package rdb

import "fmt"

// PayloadTypeName returns the name that TYPE would give the value in a DUMP payload, if that is an array or a module
// value. Otherwise it returns "". It does not validate the payload.
func PayloadTypeName(p []byte) string {
	if len(p) >= footerBytes && PayloadType(p) == TypeArray {
		return ArrayName
	}
	name, _, _ := PayloadModule(p)
	return name
}

// RefusePayload returns the error of a reader that lacks the type of the array or module value in a DUMP payload.
func RefusePayload(p []byte) error {
	if _, err := payloadSource(p, 0, nil); err != nil {
		return err
	}
	return &Error{Err: fmt.Errorf("%v: %w", PayloadType(p), ErrType)}
}
