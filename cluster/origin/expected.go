package origin

import (
	"bytes"
	"slices"
)

// Expected is the old value that a Write's new value was computed from. A table only stores the write if its row still
// has this value (a compare-and-swap), so that another writer's update is never lost.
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

// ErrConflict means that a store failed because a key no longer has its Expected value.
var ErrConflict = Refused{
	Reason: "other writers have changed the row during each attempt; try again, or raise the timeout of the line",
}
