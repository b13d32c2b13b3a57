package lhd

import "math/bits"

// Tick is a point in a Model's logical time.
type Tick uint32

// State is everything that the policy knows about one key:
//
//	| class 6 | reads 2 | tick 14 |
//
// reads counts the key's hits since its last write, up to 2. tick is the time of its last access. The class has one of
// three forms:
//
//	0 to 22    the key is unread, and this is its Kind
//	23         the key was written after an infrequent read, and has had no hit since
//	24 to 63   | hits + 2 (3) | gap (3) |
//
// hits counts the ticks in which the key was hit, up to maxHits. gap is the key's age at its last hit, on a logarithmic
// scale with base 2.8.
type State uint32

// StateBits is the number of bits that a State uses.
const StateBits = 22

const (
	tickMask   = 1<<14 - 1
	oneRead    = 1 << 14
	readsMask  = 3 * oneRead
	classShift = 16
	oneHit     = 8 << classShift
	maxHits    = 5
	classes    = kinds + maxHits*gaps
	gaps       = 8
	gapBuckets = 3 // age buckets per step of gap
	longGap    = 3 // a read is infrequent if its gap is at least this (an age of 24 ticks)
)

// Kind classifies keys that have not been read yet. Without it, a cached query result that is sure to be read would be
// scored like a new database row that may never be.
type Kind uint8

const (
	// Groups is the number of key groups that have their own kinds.
	Groups = 6
	sizes  = 4
	kinds  = Groups * sizes

	// rewritten is the class for keys that were written after an infrequent read. It replaces the last kind, so the two
	// largest sizes in the last group share a kind.
	rewritten = kinds - 1

	noHit = (kinds/gaps - 1) * oneHit // the value that the hits field would have for zero hits
)

// KindOf returns the kind for a key in the given group whose value has the given size. The size boundaries are 256,
// 1,024 and 4,096 bytes.
func KindOf(group, bytes int) Kind {
	size := min((bits.Len(uint(bytes/256))+1)/2, sizes-1)
	return Kind(min(group*sizes+size, rewritten-1))
}

// maxAge is the highest age that is tracked. Capped clamps higher ages long before a State's tick wraps around.
const maxAge = tickMask/2 + 1

const (
	ages = 28 // number of age buckets

	// Cells is the number of cells.
	Cells = classes * ages
)

// Cell is a combination of a class and an age bucket. The policy can't distinguish between keys in the same cell.
type Cell uint16

// New returns the state of a key that has no history.
func New(now Tick) State { return State(now & tickMask) }

// Unread reports whether the key has no recorded hits, so that its class is a Kind.
func (s State) Unread() bool { return s>>classShift < rewritten }

// Rewritten reports whether the key is in the class for keys that were written after an infrequent read; see Written.
func (s State) Rewritten() bool { return s>>classShift == rewritten }

// As returns the state of an unread key with its class set to kind.
func (s State) As(kind Kind) State { return s&(readsMask|tickMask) | State(kind)<<classShift }

// Hits returns the key's hit count, which is at most maxHits. Hit raises it at most once per tick, and Written may
// lower it.
func (s State) Hits() int { return int((max(s, noHit) - noHit) / oneHit) }

// Age returns the number of ticks since the key's last access.
func (s State) Age(now Tick) uint32 { return (uint32(now) - uint32(s)) & tickMask }

// Cell returns the key's current cell.
func (s State) Cell(now Tick) Cell {
	return Cell(min(uint32(s>>classShift), classes-1)*ages + bucket(s.Age(now)))
}

// Hit returns the state after a command has used the key's value, by reading it or modifying it in place. Unless the
// key's Age was 0, the caller should report the hit to the Model, in the Cell that the key was in before.
func (s State) Hit(now Tick) State {
	reads, age := min(s&readsMask+oneRead, 2*oneRead), s.Age(now)
	if age == 0 {
		return s&^readsMask | reads
	}
	hits, gap := State(min(s.Hits()+1, maxHits)), State(min(bucket(age)/gapBuckets, gaps-1))
	return (noHit + hits*oneHit) | gap<<classShift | reads | New(now)
}

// Written returns the state after a command has replaced the key's value. That is not a hit, because the command
// doesn't need the old value. A key that is only ever written loses its hits one at a time. If the result is Unread,
// the caller must set its Kind.
//
// A key that is written after an infrequent read, such as a session, gets its own class, unless it has at least
// regularHits hits. Going by its hits would score it like rows in the long tail, which are less likely to be read
// again. Going by its Kind would score it like crawlers' sessions, which are never read at all.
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

// Capped returns the state with its age clamped to maxAge. The caller must apply it to each key about once every
// SweepTicks, because otherwise an old key would look new when its tick bits wrap around.
func (s State) Capped(now Tick) State {
	if s.Age(now) <= maxAge {
		return s
	}
	return s&^tickMask | New(now-maxAge)
}

// bucket returns the bucket for an age. Buckets start at 0, 1, 2, 3, 4, 6, 8, 12, 16 and so on.
func bucket(age uint32) uint32 {
	shift := uint32(bits.Len32(age|2) - 2) // keeps the top two bits
	return 2*shift + age>>(shift&31)
}

// width returns the number of ages in a bucket.
func width(bucket int) float32 { return float32(int(1) << max(0, bucket/2-1)) }
