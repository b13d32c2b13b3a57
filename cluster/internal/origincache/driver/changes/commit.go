package changes

import "slices"

// A commit or a queue keeps this many changes, with this many bytes. Beyond that, they become "all keys of the line".
const (
	maxChanges = 1 << 16
	maxBytes   = 16 << 20
)

// Lines is a set of lines of the settings, of which there are 64 at most.
type OriginSet uint64

// Add adds the line with a number.
func (s *OriginSet) Add(origin int) { *s |= 1 << origin }

// Has reports whether the set has the line with a number.
func (s OriginSet) Has(origin int) bool { return s&(1<<origin) != 0 }

// Change is the old or the new version of a row, as far as it concerns one line.
type Change struct {
	Origin int
	Source int      // the index among the dependencies of the line, 0 for its table, or WholeKey
	Values [][]byte // the columns of the source as in keys, with nil for NULL. No values mean that they are unknown

	// Stamp is the same on all nodes, and differs between the commits of one server; 0: there is none. Queue.Push sets
	// it to the End of a commit that has one.
	Stamp uint64
}

// WholeKey is the Source of a change whose only value is a key.
const WholeKey = -1

func (c Change) bytes() (n int) {
	for _, value := range c.Values {
		n += len(value)
	}
	return n
}

// Commit is a transaction. One that has only an End says how far the log has been read.
type Commit struct {
	ID    uint64 // of the transaction; 0: it is known to be visible
	End   uint64 // the position in the log after the commit; 0: unknown
	Token string // of a barrier, which may be that of another node
	Stamp uint64 // of the changes that are added next

	// Version is that of the description of the tables with which the rows were decoded; 0: none was used.
	Version uint64
	// Doubt means that a table may differ from its description.
	Doubt bool

	Changes []Change  // see Add
	All     OriginSet // any of their keys may have changed
	Large   OriginSet // those of All whose changes were too many
	bytes   int       // of Changes
}

// Add adds a change. The commit owns the memory of its values.
func (c *Commit) Add(change Change) {
	switch {
	case c.All.Has(change.Origin):
	case len(change.Values) == 0:
		c.widen(change.Origin)
	case len(c.Changes) == maxChanges || c.bytes+change.bytes() > maxBytes:
		c.Large.Add(change.Origin)
		c.widen(change.Origin)
	default:
		change.Stamp = c.Stamp
		c.Changes = append(c.Changes, change)
		c.bytes += change.bytes()
	}
}

// widen replaces the changes of a line by all its keys.
func (c *Commit) widen(origin int) {
	c.All.Add(origin)
	c.Changes = slices.Clone(slices.DeleteFunc(c.Changes, func(change Change) bool { return change.Origin == origin }))
	c.bytes = 0
	for _, change := range c.Changes {
		c.bytes += change.bytes()
	}
}

// empty reports whether only the End of the commit matters.
func (c *Commit) empty() bool {
	return len(c.Changes) == 0 && c.All == 0 && c.Token == "" && c.Version == 0 && !c.Doubt
}
