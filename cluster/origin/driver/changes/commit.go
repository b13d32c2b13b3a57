package changes

import "slices"

// Limits on the changes in a Commit or Queue. Beyond them, an origin's changes are replaced by an invalidation of all
// its keys.
const (
	maxChanges = 1 << 16
	maxBytes   = 16 << 20
)

// OriginSet is a bit set of origin indexes. There are at most 64 origins.
type OriginSet uint64

// Add adds origin to the set.
func (s *OriginSet) Add(origin int) { *s |= 1 << origin }

// Has reports whether origin is in the set.
func (s OriginSet) Has(origin int) bool { return s&(1<<origin) != 0 }

// Change is the old or new version of a row, reduced to the columns that one origin needs.
type Change struct {
	Origin int
	Source int      // index into the origin's dependencies, 0 for its table option, or WholeKey
	Values [][]byte // the watched columns as spelled in keys, with nil for NULL; empty if unknown

	// Stamp identifies the change's commit or notification on its server, and is the same on all nodes. It is 0 if
	// unknown. Queue.Push sets it to the commit's End, if there is one.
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

// Commit holds the changes of one transaction, or of several that are already visible. A Commit with only End set
// reports how far the log has been read.
type Commit struct {
	ID    uint64 // transaction ID, or 0 if the commit is known to be visible
	End   uint64 // log position after the commit, or 0 if unknown
	Token string // barrier token (see Waiter), possibly another node's
	Stamp uint64 // copied by Add to each new change

	// Version is the schema version (driver.Status.Version) that the rows were decoded with, or 0 if none was needed.
	Version uint64
	// Doubt means that the tables must be inspected again, usually because a definition may have changed.
	Doubt bool

	Changes []Change  // modify only through Add
	All     OriginSet // origins whose keys must all be invalidated
	Large   OriginSet // origins that are in All because they had too many changes
	bytes   int       // total size of Changes
}

// Add adds a change, and takes ownership of its values. A change without values affects all of its origin's keys.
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

// widen replaces an origin's changes with an invalidation of all its keys.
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
