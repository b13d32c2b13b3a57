package origin

import (
	"bytes"
	"slices"
)

// Expected is the old value from which the commands of a Write have computed the new one. A table stores the write only
// if its row still has this value, so that no update of another writer is lost.
type Expected struct {
	Exists bool
	Value  []byte
	Fields [][]byte // as in Found

	Whole bool     // the commands depend on the whole value
	Used  [][]byte // otherwise they depend on these fields, and on whether the key exists
}

// Uses reports whether the commands depend on a field.
func (e *Expected) Uses(field []byte) bool {
	return e.Whole || slices.ContainsFunc(e.Used, func(name []byte) bool { return bytes.Equal(name, field) })
}

// ErrConflict is the error of a store with a write whose key does not have the Expected value.
var ErrConflict = Refused{
	Reason: "other writers have changed the row during each attempt; try again, or raise the timeout of the line",
}
