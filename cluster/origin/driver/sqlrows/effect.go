package sqlrows

import (
	"cmp"

	"duva/cluster/origin"
)

// DeadlineColumn returns the expiration column that an expires option selects, or "" for none. Without the option, it
// returns the name that must be refused with origin.AmbiguousExpiry if a time column has it.
func DeadlineColumn(option string) string {
	if option == "no" {
		return ""
	}
	return cmp.Or(option, "expires_at")
}

// Column holds the properties of a column that determine how a write affects it.
type Column struct {
	Name       string
	Required   bool // NOT NULL
	HasDefault bool
	Generated  bool // computed from other columns
	Deadline   bool // holds the row's expiration time
}

// Effect is what a write does to a column.
type Effect uint8

// In a new row, an Untouched or Cleared column gets its default.
const (
	Untouched Effect = iota
	Cleared          // set to NULL
	Assigned         // set to the written value
	Timed            // set to the key's expiration time
)

// Effect returns what w does to the column. The argument given says whether the written value includes the column.
func (c Column) Effect(w *origin.Write, given bool) Effect {
	switch {
	case c.Generated:
		return Untouched
	case c.Deadline && !w.Keep && w.TTL != 0:
		return Timed
	case c.Deadline && w.Retimes():
		return Cleared
	case !w.Changes([]byte(c.Name)):
		// A partial write skips its unchanged fields even in a new row, because their cached values may come from a
		// deleted row.
		return Untouched
	case given:
		return Assigned
	case w.Partial, c.Deadline && !w.Keep && !c.Required, !c.Deadline && !c.HasDefault:
		return Cleared
	}
	return Untouched
}

// CheckType returns an origin.Refused unless w has the type that the table stores: a hash if hashes is set, or else a
// string for a JSON object.
func CheckType(w *origin.Write, hashes bool) error {
	switch isHash := w.Fields != nil || w.Emptied(); {
	case hashes && !isHash:
		return refuse("the keys of this line are hashes")
	case !hashes && isHash:
		return refuse("the keys of this line are JSON objects; with the option as hash they are hashes")
	}
	return nil
}
