package prefix

import (
	"bytes"
	"slices"
	"strings"
)

const (
	// A prefix becomes public, and so gets its own Row, once publicKeys keys share it and at least publicNames of them
	// were sampled.
	publicKeys  = 50
	publicNames = 8
	// A public prefix that is missing from the samples keeps its Row for keptRounds calls to learn, if the table has
	// room.
	keptRounds = 1000
)

// Census holds statistics for each prefix. Each owner (shard actor) supplies a sample of its own keys.
type Census struct {
	owners   []ownerSample
	table    *Table
	classes  []class // indexed by class number in table
	retired  []Row   // public prefixes that were dropped from table, oldest first
	patterns patternSizes
}

type ownerSample struct {
	Sample[Size]
	fresh bool // the Census has not learned from this sample yet
}

type class struct {
	Figures
	name   string
	public bool
	group  int // see Smallness.Group
	absent int // calls to learn since the prefix was last found
}

// NewCensus returns an empty Census.
func NewCensus(owners int) *Census {
	return &Census{owners: make([]ownerSample, owners), classes: make([]class, 1)}
}

// Renew replaces an owner's sample with the key names that the fill callback adds. It also takes up to the given number
// of names from events other than hits, in order to find prefixes whose keys are missing or short-lived.
func (c *Census) Renew(owner int, fill func(*Sample[Size]), events *Sample[Counts], names int) {
	own := &c.owners[owner]
	own.Reset()
	fill(&own.Sample)
	for name, counts := range events.all {
		if counts.Hits == 0 && names > 0 {
			own.Add(name, Size{})
			names--
		}
	}
	// Learning takes a millisecond, so wait until half of all names are fresh, or until this owner renews twice because
	// the others are slower.
	again, fresh, all := own.fresh, 0, 0
	own.fresh = true
	for _, o := range c.owners {
		all += o.Len()
		if o.fresh {
			fresh += o.Len()
		}
	}
	if again || 2*fresh > all {
		c.learn()
	}
}

// Count adds events to the statistics.
func (c *Census) Count(events *Sample[Counts]) {
	for name, counts := range events.all {
		c.classes[c.table.Find(name)].Counts.add(counts)
	}
}

// Largest returns the prefix with the most keys among those that begin with start, or start itself if there is none.
func (c *Census) Largest(start string) string {
	name, keys := start, 0.0
	for i := range c.classes {
		if k := &c.classes[i]; k.Keys > keys && strings.HasPrefix(k.name, start) {
			name, keys = k.name, k.Keys
		}
	}
	return name
}

// ResetCounts sets all Counts to zero.
func (c *Census) ResetCounts() {
	c.retired = nil
	for i := range c.classes {
		c.classes[i].Counts = Counts{}
	}
}

// learn recomputes the classes and their sizes from the samples.
func (c *Census) learn() {
	all := 0
	for _, o := range c.owners {
		all += o.Len()
	}
	names := make([][]byte, 0, all)
	for _, o := range c.owners {
		for name := range o.all {
			names = append(names, name)
		}
	}
	names = distinct(names)
	c.setPrefixes(prefixesOf(names))
	c.patterns = patternSizes{}
	for i := range c.owners {
		c.owners[i].fresh = false
		for name, size := range c.owners[i].all {
			class := c.table.Find(name)
			c.classes[class].Size.add(size)
			if size.Keys > 0 {
				c.patterns.add(c.table.pattern(class, name), size.EvictableBytes)
			}
		}
	}
	c.patterns.mergeRare(len(c.classes))
	c.regroup()
	for i := range c.classes {
		if k := &c.classes[i]; !k.public {
			n := countWithPrefix(names, k.name)
			k.public = n >= publicKeys || n >= publicNames && k.Keys >= publicKeys
		}
	}
}

// countWithPrefix returns how many of the sorted names start with prefix.
func countWithPrefix(names [][]byte, prefix string) (n int) {
	start := []byte(prefix)
	first, _ := slices.BinarySearchFunc(names, start, bytes.Compare)
	for first+n < len(names) && bytes.HasPrefix(names[first+n], start) {
		n++
	}
	return n
}

// setPrefixes rebuilds the table from the given prefixes, and from recently seen public ones that still fit. If a
// public class is dropped, its counts are saved by retire. Any other dropped class passes its counts to the class that
// inherits its keys.
func (c *Census) setPrefixes(prefixes []string) {
	old := c.classes
	slices.SortStableFunc(old, func(a, b class) int { return a.absent - b.absent })
	for i := range old {
		switch k := &old[i]; {
		case k.name == "" || slices.Contains(prefixes, k.name):
			k.absent = 0
		case k.public && k.absent < keptRounds && len(prefixes) < MaxClasses-1:
			k.absent++
			prefixes = append(prefixes, k.name)
		}
	}
	c.table = newTable(prefixes)
	c.classes = make([]class, c.table.Len())
	for i := range c.classes {
		c.classes[i].name = c.table.Name(i)
	}
	c.reinstate()
	for _, k := range old {
		heir := &c.classes[c.table.Find([]byte(k.name))]
		if k.public && heir.name != k.name {
			c.retire(k)
			continue
		}
		heir.Counts.add(k.Counts)
		if heir.name == k.name {
			heir.public, heir.absent, heir.group = k.public, k.absent, k.group
		}
	}
}
