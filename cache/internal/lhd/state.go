package lhd

import "math/bits"

// Tick is a point in the time of a Model.
type Tick uint32

// State is all that the policy knows of one key:
//
//	| class 6 | reads 2 | tick 14 |
//
// reads counts its hits since the last write, up to 2. tick is that of its last use. The class has one of three forms:
//
//	0 to 22    the key is unread, and this is its Kind
//	23         the key was written after a rare read, and has had no hit since
//	24 to 63   | hits + 2 (3) | gap (3) |
//
// hits counts the ticks in which the key was hit, up to mostHits. gap is the age at its last hit, in steps of a factor
// of 2.8.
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
	classes    = kinds + mostHits*gaps
	gaps       = 8
	gapBuckets = 3 // the buckets of ages in one step of the gap
	longGap    = 3 // about a third of a turn
)

// Kind tells unread keys apart. Without it, a result that will surely be read would be rated like any new row.
type Kind uint8

const (
	// Groups is the number of groups of keys that have kinds of their own.
	Groups = 6
	sizes  = 4
	kinds  = Groups * sizes

	// rewritten is the class of keys that were written after a rare read. It takes the place of the last kind, so the
	// two largest sizes of the last group share theirs.
	rewritten = kinds - 1

	noHit = (kinds/gaps - 1) * oneHit // what the bits of the hits would be without one
)

// KindOf returns the kind of a key of a group whose value has so many bytes. The sizes end at 256, 1,024 and 4,096.
func KindOf(group, bytes int) Kind {
	size := min((bits.Len(uint(bytes/256))+1)/2, sizes-1)
	return Kind(min(group*sizes+size, rewritten-1))
}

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

// Unread reports whether the key has a Kind for its class.
func (s State) Unread() bool { return s>>classShift < rewritten }

// Rewritten reports whether the key was written after a rare read, and has had no hit since.
func (s State) Rewritten() bool { return s>>classShift == rewritten }

// As returns the state of an unread key of a kind.
func (s State) As(kind Kind) State { return s&(readsMask|tickMask) | State(kind)<<classShift }

// Hits returns the number of ticks in which the key was hit, as far as a State counts them.
func (s State) Hits() int { return int((max(s, noHit) - noHit) / oneHit) }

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
	hits, gap := State(min(s.Hits()+1, mostHits)), State(min(bucket(age)/gapBuckets, gaps-1))
	return (noHit + hits*oneHit) | gap<<classShift | reads | New(now)
}

// Written returns the state after a command has replaced the key's value. That is no hit, because the command does not
// need the old value. A key that is only written loses its hits one by one. If the result is Unread, the caller gives
// it its Kind.
//
// A key that is written after a rare read, as a session is, gets a class of its own. Its hits would rate it like the
// rows of the long tail, which are less likely to be read again. Its Kind would rate it like the sessions of crawlers,
// which are never read at all.
func (s State) Written(now Tick) State {
	switch read := s&readsMask != 0; {
	case !read && s.Hits() <= 1:
		return New(now)
	case !read:
		s -= oneHit
	case s.Hits() > 0 && s.Hits() < regularHits && s>>classShift%gaps >= longGap:
		return rewritten<<classShift | New(now)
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
