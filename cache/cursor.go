package cache

import "math"

// A cursor of SCAN names a shard and a position in it. With S first shards, it is
//
//	                 in a first shard                    in a later one
//	of one node      position*S + shard                  S<<32 + position*ShardNumbers + shard
//	of the cluster   (order<<32 | position)*S + shard    S<<45 + (order<<26 | position>>6)*ShardNumbers + shard
//
// Some clients keep cursors in doubles. Those of one node are below 2^46. Those of the cluster are below 2^53 with up
// to 256 first shards, or 208 after a split. Cursor 0 is the start; in a reply it means that the walk is complete.
//
// If the shard has split since, the walk continues at the position in its first descendant, and visits the others
// from their start. If the shard is not born yet, its ancestor begins again. So keys may repeat, but none is missed.

const (
	// Each process has its own order of keys, so a position means nothing to the next leader of a shard. A cursor of
	// the cluster therefore has a mark of the order, and a process with another mark begins the shard again.
	orderBits = 13

	// coarseBits is the number of low bits that the position lacks in a cursor of the cluster for a later shard.
	coarseBits = 32 - maxDepth
)

// cursorForm is a row of the table above.
type cursorForm struct{ markBits, coarseBits uint8 }

var (
	nodeCursor    = cursorForm{}
	clusterCursor = cursorForm{orderBits, coarseBits}
)

// later returns the lowest cursor in a later shard.
func (f cursorForm) later(l *Layout) uint64 { return uint64(l.Shards) << (32 + f.markBits) }

// mark returns the bits above a position of this process.
func (f cursorForm) mark(l *Layout) uint64 { return hash(nil, l.HashKey) >> (64 - f.markBits) << 32 }

func (f cursorForm) encode(l *Layout, shard int, position uint64) uint64 {
	if position != 0 {
		position |= f.mark(l)
	}
	if shard < l.Shards {
		return position*uint64(l.Shards) + uint64(shard)
	}
	return f.later(l) + position>>f.coarseBits*ShardNumbers + uint64(shard)
}

// decode returns the position 0 if the cursor is from another process. ok is false if the number is no cursor.
func (f cursorForm) decode(l *Layout, cursor uint64) (shard int, position uint64, ok bool) {
	shard, position = int(cursor%uint64(l.Shards)), cursor/uint64(l.Shards)
	if cursor >= f.later(l) {
		cursor -= f.later(l)
		later := int(cursor % ShardNumbers)
		position = cursor / ShardNumbers << f.coarseBits
		if later < l.Shards || !l.Names(later) || position>>(32+f.markBits) != 0 {
			return shard, 0, false
		}
		shard = later
	}
	if position&^math.MaxUint32 != f.mark(l) {
		return shard, 0, true
	}
	return shard, position & math.MaxUint32, true
}

// ShardOfCursor returns the present shard in which a SCAN of the whole cluster continues. It is that of slot 0 if the
// argument is no number.
func (l *Layout) ShardOfCursor(arg []byte) int {
	cursor, _ := parseCursor(arg)
	shard, _, _ := clusterCursor.decode(l, cursor)
	return l.Shard(l.FirstSlot(shard))
}

// CursorOf returns the cursor with which a SCAN of the whole cluster begins a shard.
func (l *Layout) CursorOf(shard int) uint64 { return clusterCursor.encode(l, shard, 0) }

// within reports whether a shard is another one, or descends from it.
func (l *Layout) within(shard, other int) bool {
	return l.FirstSlot(other) <= l.FirstSlot(shard) && l.EndSlot(shard) <= l.EndSlot(other)
}
