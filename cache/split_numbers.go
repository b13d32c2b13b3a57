package cache

import (
	"math/bits"
	"slices"
	"sync/atomic"
)

// The slots of a shard never change. A shard that splits ends, and its children continue under new numbers:
//
//	|       0       |       1       |       2       |    the S first shards
//	|   3   |   4   |   5   |   6   |   7   |   8   |    shard n has the children S+2n and S+2n+1
//	| 9 |10 |11 |12 |13 |14 |15 |16 |17 |18 |19 |20 |
//
// So slots and ancestors follow from a number, and each row has the boundaries of a layout with as many first shards.
// A single shard has three children instead, one for each node of a small cluster.

const (
	// finestShards is the length of the last row. Its shards have ten slots or more, and do not split.
	finestShards = 1536

	// ShardNumbers exceeds the number of each shard that a split can create.
	ShardNumbers = 2 * finestShards

	singleChildren = 3
)

// partition has the present shards of a layout after a split. It never changes.
type partition struct {
	finest  []uint16 // by position in the longest row that has a present shard
	present []int
	numbers int
}

// row returns the length of a shard's row, and the position of the shard in it.
func (l *Layout) row(shard int) (length, position int) {
	first := l.Shards
	if first == 1 && shard > 0 {
		first, shard = singleChildren, shard-1
	}
	length = first << (bits.Len(uint(shard/first+1)) - 1)
	return length, shard + first - length
}

// Fraction returns the number of shards of this size that have all slots together.
func (l *Layout) Fraction(shard int) int {
	length, _ := l.row(shard)
	return length
}

// FirstSlot returns the first slot of a shard, whether it is present or not.
func (l *Layout) FirstSlot(shard int) int {
	length, position := l.row(shard)
	return position << slotBits / length
}

// EndSlot returns the slot after the last one of a shard.
func (l *Layout) EndSlot(shard int) int {
	length, position := l.row(shard)
	return (position + 1) << slotBits / length
}

// Children returns the shards into which a shard splits, in the order of their slots, or nil if it is too small.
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

// Parent returns the shard whose split creates a shard. ok is false for the first shards.
func (l *Layout) Parent(shard int) (parent int, ok bool) {
	if shard < l.Shards || l.Shards == 1 && shard <= singleChildren {
		return 0, shard >= l.Shards
	}
	length, position := l.row(shard)
	return shard - position - length/2 + position/2, true
}

// Names reports whether a number is that of a shard which exists at first, or which splits can create.
func (l *Layout) Names(shard int) bool {
	if shard < l.Shards || shard >= ShardNumbers {
		return 0 <= shard && shard < l.Shards
	}
	length, _ := l.row(shard)
	return length <= finestShards
}

// Has reports whether a shard is present: it has been created, and has not split.
func (l *Layout) Has(shard int) bool { return l.Names(shard) && l.Shard(l.FirstSlot(shard)) == shard }

// Present returns the present shards in the order of their slots. The caller must not change the result.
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

// Numbers returns the length of a table by shard: it exceeds the numbers of the present shards and their ancestors.
func (l *Layout) Numbers() int {
	if p := l.partition(); p != nil {
		return p.numbers
	}
	return l.Shards
}

// partition returns nil if no shard has split.
func (l *Layout) partition() *partition {
	if l.splits == nil {
		return nil
	}
	return l.splits.Load()
}

// Fork returns a layout with the same present shards, which split independently from now on. Only such a layout can
// split. Plain copies of it share its splits, and all goroutines may use them. It shares the Spread of l, or has
// a new one without a list.
func (l *Layout) Fork() *Layout {
	fork := *l
	if fork.Spread == nil {
		fork.Spread = new(Spread)
	}
	fork.splits = new(atomic.Pointer[partition])
	fork.splits.Store(l.partition())
	return &fork
}

// Split replaces a present shard by its children. For the layout of a keyspace, call Space.Split instead.
func (l *Layout) Split(shard int) {
	children := l.Children(shard)
	for {
		old := l.partition()
		present := l.presentIn(old)
		i := slices.Index(present, shard)
		next := l.newPartition(slices.Concat(present[:i], children, present[i+1:]))
		if l.splits.CompareAndSwap(old, next) { // or another owner has split one of its shards meanwhile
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
