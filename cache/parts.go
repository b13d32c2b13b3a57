package cache

import "math"

// Parts are the commands with which a node runs a command for all keys on one shard of a cluster, whose number is the first argument.
// Clients cannot issue them. ClearShard is such a command too.
//
//	shardsize shard                        DBSIZE
//	shardrandomkey shard                   RANDOMKEY
//	shardscan shard cursor [options]       SCAN; the cursor is one for the whole cluster: see ShardOfCursor
//	slotscan shard slot cursor [options]   the same for the keys of one slot
var Parts = []*Command{
	&ClearShard,
	{Name: "shardsize", Arity: 2, Flags: ReadOnly, Run: func(s *Space, c *Call) { runDBSize(s.named(c), c) }},
	{Name: "shardrandomkey", Arity: 2, Flags: ReadOnly, Run: func(s *Space, c *Call) { runRandomKey(s.named(c), c) }},
	{Name: "shardscan", Arity: -3, Flags: ReadOnly, Run: runShardScan},
	{Name: "slotscan", Arity: -4, Flags: ReadOnly, Run: runSlotScan},
}

// named returns a view of the shard that a call of Parts names. The caller has checked the number.
func (s *Space) named(c *Call) *Space {
	number, _ := ParseInt(c.Args[1])
	return s.Only(func(shard int) bool { return shard == int(number) })
}

// Each process has its own order of keys, so a position in a shard means nothing to the next leader. A cursor for the whole cluster
// therefore has a mark of the order above the position, and a process with another mark begins the shard again. Such a cursor is below
// 2^53 with up to 256 shards.
const orderBits = 13

// ShardOfCursor returns the shard in which a SCAN of the whole cluster continues. It is 0 if the argument is no cursor.
func (l *Layout) ShardOfCursor(arg []byte) int {
	cursor, _ := parseCursor(arg)
	return int(cursor % uint64(l.Shards))
}

func runShardScan(s *Space, c *Call) { s.scanPart(c, c.Args[2:], func(*Walk) {}) }

// runSlotScan visits as many keys as it may, whatever COUNT says, because most keys of the shard are in other slots.
func runSlotScan(s *Space, c *Call) {
	slot, _ := ParseInt(c.Args[2])
	s.scanPart(c, c.Args[3:], func(w *Walk) { w.slots, w.slot, w.left = true, int(slot), mostPartCount })
}

// scanPart runs a SCAN on the shard that a call of Parts names. args are the cursor and the options. adjust may narrow the walk.
func (s *Space) scanPart(c *Call, args [][]byte, adjust func(*Walk)) {
	shards, order := uint64(s.layout.Shards), hash(nil, s.layout.HashKey)>>(64-orderBits)
	shard, _ := ParseInt(c.Args[1])
	scan := *c
	scan.Args = append([][]byte{c.Args[0], []byte("0")}, args[1:]...)
	w := walkScan(s.layout, &scan)
	w.shard, w.end, w.left = int(shard), int(shard)+1, min(w.left, mostPartCount)
	adjust(w)
	if cursor, ok := parseCursor(args[0]); !ok {
		w.fail(errCursor)
	} else if cursor/shards>>32 == order {
		w.position = cursor / shards & math.MaxUint32
	}
	for !w.Done() {
		w.Step(s)
	}
	if w.position != 0 {
		w.position |= order << 32
	}
	w.Finish()
}

// mostPartCount limits the COUNT of a shardscan, which runs in one turn: some 0.5 ms.
const mostPartCount = 4000
