package prefix

import (
	"bytes"
	"cmp"
	"slices"
)

const (
	// A prefix is public once so many keys have shared it, of which the sample had publicNames.
	publicKeys  = 50
	publicNames = 8
	// A prefix with so many digits may contain a token, or the number of a person.
	secretDigits = 5
	// A public prefix that the samples lack keeps its counts for so many calls of learn, if the table has room.
	keptRounds = 1000
)

// Census has the figures of each prefix. Several owners of keys supply its samples.
type Census struct {
	owners   []ownerSample
	table    *Table
	classes  []class // by their numbers in table
	patterns patternSizes
}

type ownerSample struct {
	Sample[Size]
	fresh bool // the Census has not learned from it
}

type class struct {
	Figures
	name   string
	public bool
	absent int // the calls of learn since the last one that found the prefix
}

// NewCensus returns a Census without keys.
func NewCensus(owners int) *Census {
	return &Census{owners: make([]ownerSample, owners), classes: make([]class, 1)}
}

// Renew replaces the sample of an owner by the names that fill adds. It also takes up to so many names from events, so
// that it finds prefixes whose keys are missing or short-lived.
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
	// Learning takes a millisecond, so it waits for half of the names, unless the other owners are slower.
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

// Count adds some events to the figures.
func (c *Census) Count(events *Sample[Counts]) {
	for name, counts := range events.all {
		c.classes[c.table.Find(name)].Counts.add(counts)
	}
}

// ResetCounts sets all Counts to zero.
func (c *Census) ResetCounts() {
	for i := range c.classes {
		c.classes[i].Counts = Counts{}
	}
}

// learn renews the classes and their sizes from the samples.
func (c *Census) learn() {
	var names [][]byte
	for _, o := range c.owners {
		names = slices.Grow(names, o.Len())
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
	for i := range c.classes {
		if k := &c.classes[i]; !k.public {
			n := sharing(names, k.name)
			many := n >= publicKeys || n >= publicNames && k.Keys >= publicKeys
			// What most keys begin with belongs to the application and to none of its users, as a salt does.
			k.public = many && 2*sharing(names, k.name[:secretEnd(k.name)]) > len(names)
		}
	}
}

// sharing returns how many of some sorted names begin with a prefix.
func sharing(names [][]byte, prefix string) (n int) {
	start := []byte(prefix)
	first, _ := slices.BinarySearchFunc(names, start, bytes.Compare)
	for first+n < len(names) && bytes.HasPrefix(names[first+n], start) {
		n++
	}
	return n
}

// secretEnd returns the end of the last part of a prefix that looks like a token or an address, or 0.
func secretEnd(prefix string) (end int) {
	digits := 0
	for i, b := range []byte(prefix) {
		if b-'0' <= 9 {
			digits++
		}
		if b == '@' || digits == secretDigits {
			end, digits = i+1, 0
		}
	}
	return end
}

// setPrefixes replaces the table. The counts of a class that ends pass to the class that gets its keys.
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
	for _, k := range old {
		heir := &c.classes[c.table.Find([]byte(k.name))]
		heir.Counts.add(k.Counts)
		if heir.name == k.name {
			heir.public, heir.absent = k.public, k.absent
		}
	}
}

// Row has the figures of the keys that begin with a prefix, and with that of no longer Row.
type Row struct {
	Prefix string
	Figures
}

// Rows returns the prefixes that many keys share, and Rest, with the most bytes first. It leaves out empty rows.
func (c *Census) Rows() []Row {
	if slices.ContainsFunc(c.owners, func(o ownerSample) bool { return o.fresh }) {
		c.learn()
	}
	rows := make([]Row, len(c.classes))
	for i, k := range c.classes {
		for i != Rest && !c.classes[i].public {
			i = int(c.table.shorter[i])
		}
		rows[i].Prefix = c.table.Name(i)
		rows[i].Size.add(k.Size)
		rows[i].Counts.add(k.Counts)
	}
	rows = slices.DeleteFunc(rows, func(r Row) bool { return r.Figures == Figures{} })
	slices.SortStableFunc(rows, func(a, b Row) int { return cmp.Compare(b.Bytes, a.Bytes) })
	return rows
}
