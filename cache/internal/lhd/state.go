package lhd

import "math/bits"

// Tick is a point in the time of a Model.
type Tick uint32

// State is all that the policy knows of one key:
//
//	| hits 3 | gap 3 | reads 2 | tick 14 |
//
// hits counts the ticks in which the key was hit, up to mostHits. gap is the age at its last hit, in steps of a factor
// of 2.8. These two are its class. reads counts its hits since the last write, up to 2. tick is that of its last use.
type State uint32

// StateBits is the number of bits that a State uses.
const StateBits = 22

const (
	tickMask   = 1<<14 - 1
	oneRead    = 1 << 14
	readsMask  = 3 * oneRead
	classShift = 16
	oneHit     = 8 << classShift
	mostHits   = 5
	classes    = (mostHits + 1) * gaps
	gaps       = 8
	gapBuckets = 3 // the buckets of ages in one step of the gap
)

// maxAge is the highest age that counts. Capped lowers higher ones long before the tick of a State repeats.
const maxAge = tickMask/2 + 1

const (
	ages = 28 // number of buckets

	// Cells is the number of cells.
	Cells = classes * ages
)

// Cell is a class together with a bucket of ages. The policy cannot tell the keys of one cell apart.
type Cell uint16

// New returns the state of a key that has no history.
func New(now Tick) State { return State(now & tickMask) }

// Age returns the ticks since the last use of the key.
func (s State) Age(now Tick) uint32 { return (uint32(now) - uint32(s)) & tickMask }

// Cell returns the cell in which the key is now.
func (s State) Cell(now Tick) Cell {
	return Cell(min(uint32(s>>classShift), classes-1)*ages + bucket(s.Age(now)))
}

// Hit returns the state after a command has needed the key's value. Unless its Age was 0, the caller reports the hit
// to the Model, in the Cell that the key had before.
func (s State) Hit(now Tick) State {
	reads, age := min(s&readsMask+oneRead, 2*oneRead), s.Age(now)
	if age == 0 {
		return s&^readsMask | reads
	}
	hits, gap := min(s/oneHit+1, mostHits), State(min(bucket(age)/gapBuckets, gaps-1))
	return hits*oneHit | gap<<classShift | reads | New(now)
}

// Written returns the state after a command has replaced the key's value. That is no hit, because the command does not
// need the old value. A key that is only written loses its hits one by one.
func (s State) Written(now Tick) State {
	if s&readsMask == 0 && s >= oneHit {
		s -= oneHit
	}
	return s&^(readsMask|tickMask) | New(now)
}

// Reread reports whether the key was hit at least twice since it was written.
func (s State) Reread() bool { return s&readsMask >= 2*oneRead }

// JustWritten reports whether the key was written in this tick, and has not been hit since.
func (s State) JustWritten(now Tick) bool { return s.Age(now) == 0 && s&readsMask == 0 }

// Capped returns the state with an age of maxAge at most. The owner of a key calls it once in each SweepTicks, because
// an old key would otherwise seem new when the bits of its tick repeat.
func (s State) Capped(now Tick) State {
	if s.Age(now) <= maxAge {
		return s
	}
	return s&^tickMask | New(now-maxAge)
}

// bucket returns the bucket of an age. They begin at 0, 1, 2, 3, 4, 6, 8, 12, 16 and so on.
func bucket(age uint32) uint32 {
	shift := uint32(bits.Len32(age|2) - 2) // keeps the upper two bits
	return 2*shift + age>>(shift&31)
}

// width returns the number of ages in a bucket.
func width(bucket int) float32 { return float32(int(1) << max(0, bucket/2-1)) }
