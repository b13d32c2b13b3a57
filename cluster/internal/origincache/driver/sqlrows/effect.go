package sqlrows

import (
	"cmp"

	"duva/cluster/origin"
)

// DeadlineColumn returns the name of the column for the option expires, or "".
func DeadlineColumn(option string) string {
	if option == "no" {
		return ""
	}
	return cmp.Or(option, "expires_at")
}

// Column has the facts that decide what a write does to a column of a table.
type Column struct {
	Name       string
	Required   bool // NOT NULL
	HasDefault bool // it has a default
	Generated  bool // from other columns
	Deadline   bool // it says when its row expires
	Guessed    bool // the line does not name the deadline, so that may be an ordinary column
}

// Effect is what a write does to a column.
type Effect uint8

// A new row gets the default of a column that is Untouched or Cleared.
const (
	Untouched Effect = iota
	Cleared          // it becomes NULL
	Assigned         // it gets the value in the write
	Timed            // it gets the deadline of the key
)

// Effect returns the effect of a write. given means that its value has the column.
func (c Column) Effect(w *origin.Write, given bool) Effect {
	switch {
	case c.Generated:
		return Untouched
	case c.Deadline && !w.Keep && w.TTL != 0:
		return Timed
	case c.Deadline && w.Retimes():
		return Cleared
	case !w.Changes([]byte(c.Name)):
		return Untouched // also in a new row: the field in the cache may be that of a deleted one
	case given:
		return Assigned
	case w.Partial, c.Deadline && !w.Keep && !c.Required && !c.Guessed, !c.Deadline && !c.HasDefault:
		return Cleared
	}
	return Untouched
}

// CheckType returns an origin.Refused unless a write has the type of a table's values: hashes, or else JSON objects.
func CheckType(w *origin.Write, hashes bool) error {
	switch isHash := w.Fields != nil || w.Emptied(); {
	case hashes && !isHash:
		return refuse("the keys of this line are hashes")
	case !hashes && isHash:
		return refuse("the keys of this line are JSON objects; with the option as hash they are hashes")
	}
	return nil
}

// PastDeadline refuses a write without a TTL to a row whose guessed deadline has passed.
func PastDeadline(column, table string) error {
	return refuse("the row has a past %s, and the write has no lifetime; add `expires %[1]s` to the line if writes "+
		"may replace such rows, or `expires no` if it is an ordinary column of the table %s", column, table)
}
