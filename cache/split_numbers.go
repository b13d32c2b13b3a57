package cache

import (
	"math/bits"
	"slices"
	"sync/atomic"
)

// A shard's slots never change. When a shard splits, it ceases to exist, and its children get new numbers:
//
//	|       0       |       1       |       2       |    the S initial shards
//	|   3   |   4   |   5   |   6   |   7   |   8   |    shard n has the children S+2n and S+2n+1
//	| 9 |10 |11 |12 |13 |14 |15 |16 |17 |18 |19 |20 |
//
// A shard's slots and ancestors can therefore be computed from its number, and each row has the same boundaries as a
// layout with that many initial shards. If there is only one initial shard, it has three children instead, one for each
// node of a small cluster. Those three and their descendants are numbered as above, plus one.

const (
	// finestShards is the maximum length of a row that splits can create. It leaves each shard at least ten slots.
	finestShards = 1536

	// ShardNumbers is an exclusive upper bound on the shard numbers that splits can create.
	ShardNumbers = 2 * finestShards

	singleChildren = 3
)

// partition is an immutable list of the shards that are present (created and not yet split) after a split.
type partition struct {
	finest  []uint16 // the present shard that covers each position in the row of the smallest present shard
	present []int
	numbers int
}

// row returns the length of a shard's row, and the shard's position in it.
func (l *Layout) row(shard int) (length, position int) {
	first := l.Shards
	if first == 1 && shard > 0 {
		first, shard = singleChildren, shard-1
	}
	length = first << (bits.Len(uint(shard/first+1)) - 1)
	return length, shard + first - length
}

// Fraction returns how many shards of this shard's size it takes to cover all slots.
func (l *Layout) Fraction(shard int) int {
	length, _ := l.row(shard)
	return length
}

// FirstSlot returns a shard's first slot, whether or not the shard is present.
func (l *Layout) FirstSlot(shard int) int {
	length, position := l.row(shard)
	return position << slotBits / length
}

// EndSlot returns one more than a shard's last slot.
func (l *Layout) EndSlot(shard int) int {
	length, position := l.row(shard)
	return (position + 1) << slotBits / length
}

// Children returns the shards that a shard splits into, in slot order, or nil if it is too small to split.
func (l *Layout) Children(shard int) []int {
	length, position := l.row(shard)
	switch first := shard + length + position; {
	case length == 1:
		return []int{1, 2, singleChildren}
	case 2*length <= finestShards:
		return []int{first, first + 1}
	}
	return nil
}

// Parent returns the shard whose split creates the given shard. ok is false for the initial shards.
func (l *Layout) Parent(shard int) (parent int, ok bool) {
	if shard < l.Shards || l.Shards == 1 && shard <= singleChildren {
		return 0, shard >= l.Shards
	}
	length, position := l.row(shard)
	return shard - position - length/2 + position/2, true
}

// Names reports whether shard is a valid shard number: an initial shard, or one that splits can create.
func (l *Layout) Names(shard int) bool {
	if shard < l.Shards || shard >= ShardNumbers {
		return 0 <= shard && shard < l.Shards
	}
	length, _ := l.row(shard)
	return length <= finestShards
}

// Has reports whether a shard is present, meaning that it has been created and has not split.
func (l *Layout) Has(shard int) bool { return l.Names(shard) && l.Shard(l.FirstSlot(shard)) == shard }

// Present returns the present shards in slot order. The caller must not modify the result.
func (l *Layout) Present() []int { return l.presentIn(l.partition()) }

func (l *Layout) presentIn(p *partition) []int {
	if p != nil {
		return p.present
	}
	all := make([]int, l.Shards)
	for shard := range all {
		all[shard] = shard
	}
	return all
}

// Numbers returns the length needed for a table indexed by shard number. It covers the present shards and their
// ancestors.
func (l *Layout) Numbers() int {
	if p := l.partition(); p != nil {
		return p.numbers
	}
	return l.Shards
}

// partition returns the current partition, or nil if no shard has split.
func (l *Layout) partition() *partition {
	if l.splits == nil {
		return nil
	}
	return l.splits.Load()
}

// Fork returns a layout that has the same present shards as l, but splits independently from now on. Only forked
// layouts can split. Plain copies of a fork share its splits, and are safe for concurrent use. The fork shares l's
// Spread, or gets a new empty one if l has none.
func (l *Layout) Fork() *Layout {
	fork := *l
	if fork.Spread == nil {
		fork.Spread = new(Spread)
	}
	fork.splits = new(atomic.Pointer[partition])
	fork.splits.Store(l.partition())
	return &fork
}

// Split replaces a present shard with its children. For a keyspace's layout, call Space.Split instead.
func (l *Layout) Split(shard int) {
	children := l.Children(shard)
	for {
		old := l.partition()
		present := l.presentIn(old)
		i := slices.Index(present, shard)
		next := l.newPartition(slices.Concat(present[:i], children, present[i+1:]))
		if l.splits.CompareAndSwap(old, next) { // fails if another shard was split concurrently
			return
		}
	}
}

func (l *Layout) newPartition(present []int) *partition {
	last := slices.Max(present)
	p := &partition{present: present, numbers: last + 1}
	for _, shard := range present {
		for range l.Fraction(last) / l.Fraction(shard) {
			p.finest = append(p.finest, uint16(shard))
		}
	}
	return p
}

// First returns a Fork in which no shard has split.
func (l *Layout) First() *Layout {
	first := l.Fork()
	first.splits.Store(nil)
	return first
}
