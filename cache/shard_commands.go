package cache

// Parts are the commands with which a node runs a command for all keys on one shard of a cluster, whose number is the first argument.
// Clients cannot issue them. ClearShard is such a command too.
//
//	shardsize shard                        DBSIZE
//	shardrandomkey shard                   RANDOMKEY
//	shardscan shard cursor [options]       SCAN; the cursor is one for the whole cluster: see ShardOfCursor
//	slotscan shard slot cursor [options]   the same for the keys of one slot
//	shardstamp shard, shardsame shard ...  see shard_stamp.go
var Parts = []*Command{
	&ClearShard,
	{Name: "shardsize", Arity: 2, Flags: ReadOnly, Run: inNamed(runDBSize)},
	{Name: "shardrandomkey", Arity: 2, Flags: ReadOnly, Run: inNamed(runRandomKey)},
	{Name: "shardscan", Arity: -3, Flags: ReadOnly, Run: runShardScan},
	{Name: "slotscan", Arity: -4, Flags: ReadOnly, Run: runSlotScan},
	{Name: "shardstamp", Arity: 2, Flags: ReadOnly, Run: inPresent(runShardStamp)},
	{Name: "shardsame", Arity: -6, Flags: ReadOnly, Run: inPresent(runShardSame)},
}

const errAbsent = "TRYAGAIN the shard is splitting: repeat the command"

// inNamed runs a command in a view of the shard that a call of Parts names. The caller has checked the number.
func inNamed(run func(*Space, *Call)) func(*Space, *Call) {
	return func(s *Space, c *Call) {
		number, _ := ParseInt(c.Args[1])
		if s.born(int(number)) == nil {
			c.Reply.Error(errAbsent)
			return
		}
		run(s.Only(func(shard int) bool { return shard == int(number) }), c)
	}
}

func runShardScan(s *Space, c *Call) { s.scanPart(c, c.Args[2:], func(*Walk) {}) }

// runSlotScan visits as many keys as it may, whatever COUNT says, because most keys of the shard are in other slots.
func runSlotScan(s *Space, c *Call) {
	slot, _ := ParseInt(c.Args[2])
	s.scanPart(c, c.Args[3:], func(w *Walk) { w.slots, w.slot, w.left = true, int(slot), mostPartCount })
}

// scanPart runs a SCAN on the shard that a call of Parts names. args are the cursor and the options. adjust may narrow the walk.
func (s *Space) scanPart(c *Call, args [][]byte, adjust func(*Walk)) {
	shard, _ := ParseInt(c.Args[1])
	scan := *c
	scan.Args = append([][]byte{c.Args[0], []byte("0")}, args[1:]...)
	w := walkScan(s.layout, &scan)
	w.form, w.shard, w.end, w.left = clusterCursor, int(shard), s.layout.EndSlot(int(shard)), min(w.left, mostPartCount)
	adjust(w)
	cursor, ok := parseCursor(args[0])
	switch named, position, _ := w.form.decode(s.layout, cursor); {
	case !ok:
		w.fail(errCursor)
	case s.born(w.shard) == nil:
		w.fail(errAbsent)
	case s.layout.within(w.shard, named):
		w.position = position
	}
	for !w.Done() {
		w.Step(s)
	}
	w.Finish()
}

// mostPartCount limits the COUNT of a shardscan, which runs in one turn: some 0.5 ms.
const mostPartCount = 4000
