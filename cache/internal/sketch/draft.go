package sketch

import (
	"slices"

	"duva/cache/module"
)

// Work is measured in the units of module.Keyspace.Pause.
const (
	// LongWork is the amount of work above which a command should run in time slices.
	LongWork = 8000

	// BytesPerWork is the number of bytes that are copied or hashed per unit of work.
	BytesPerWork = 64
)

// copyStep is the number of bytes that are copied between two pauses.
const copyStep = 64 << 10

// WorthDraft reports whether a command should do the given work on a draft of the given size. That is so if the work is
// slow, and copying is no slower.
func WorthDraft(size int, work int64) bool {
	return work > LongWork && int64(size/BytesPerWork) <= work
}

// Draft is a working copy of a value, outside the keyspace. It implements only the module.Value methods that editing
// needs.
type Draft struct {
	module.Value
	b []byte
}

// NewDraft copies v into a buffer with capacity size, pausing as it goes.
func NewDraft(c *module.Call, v module.Value, size int) *Draft {
	b := make([]byte, v.Len(), size)
	for at := 0; at < len(b); at += copyStep {
		module.ReadAt(v, b[at:min(at+copyStep, len(b))], at)
		c.Pause(copyStep / BytesPerWork)
	}
	return &Draft{b: b}
}

func (d *Draft) Exists() bool           { return len(d.b) > 0 }
func (d *Draft) Len() int               { return len(d.b) }
func (d *Draft) Bytes() []byte          { return d.b }
func (d *Draft) At(offset int) []byte   { return d.b[offset:] }
func (d *Draft) Edit(offset int) []byte { return d.b[offset:] }
func (d *Draft) Extend(length int)      { d.b = slices.Grow(d.b, length-len(d.b))[:length] }
