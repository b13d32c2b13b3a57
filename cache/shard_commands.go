package cache

// Parts holds the internal commands that a node runs on one shard of a cluster, mostly as parts of a keyspace-wide
// command. The first argument is the shard number. Clients cannot issue them. Besides ClearShard, they are:
//
//	shardsize shard                        DBSIZE
//	shardrandomkey shard                   RANDOMKEY
//	shardscan shard cursor [options]       SCAN; the cursor is cluster-wide: see ShardOfCursor
//	slotscan shard slot cursor [options]   like shardscan, for the keys of one slot
//	shardstamp shard, shardsame shard ...  see shard_stamp.go
var Parts = []*Command{
	&ClearShard,
	{Name: "shardsize", Arity: 2, Flags: ReadOnly, Run: inShardView(runDBSize)},
	{Name: "shardrandomkey", Arity: 2, Flags: ReadOnly, Run: inShardView(runRandomKey)},
	{Name: "shardscan", Arity: -3, Flags: ReadOnly, Run: runShardScan},
	{Name: "slotscan", Arity: -4, Flags: ReadOnly, Run: runSlotScan},
	{Name: "shardstamp", Arity: 2, Flags: ReadOnly, Run: withShardStore(runShardStamp)},
	{Name: "shardsame", Arity: -6, Flags: ReadOnly, Run: withShardStore(runShardSame)},
}

const errAbsent = "TRYAGAIN the shard is splitting: repeat the command"

// inShardView wraps a command's function so that it sees only the shard whose number is the call's first argument. The
// caller must have validated that number.
func inShardView(run func(*Space, *Call)) func(*Space, *Call) {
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

// runSlotScan ignores COUNT and visits as many keys as allowed, because most of the shard's keys are in other slots.
func runSlotScan(s *Space, c *Call) {
	slot, _ := ParseInt(c.Args[2])
	s.scanPart(c, c.Args[3:], func(w *Walk) { w.slots, w.slot, w.left = true, int(slot), maxPartCount })
}

// scanPart runs a SCAN on the shard in the call's first argument. args holds the cursor and the options. adjust may
// narrow the walk.
func (s *Space) scanPart(c *Call, args [][]byte, adjust func(*Walk)) {
	shard, _ := ParseInt(c.Args[1])
	scan := *c
	scan.Args = append([][]byte{c.Args[0], []byte("0")}, args[1:]...)
	w := walkScan(s.layout, &scan)
	w.form, w.shard, w.end, w.left = clusterCursor, int(shard), s.layout.EndSlot(int(shard)), min(w.left, maxPartCount)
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

// maxPartCount limits the COUNT of a shardscan, which runs without yielding, to about 0.5 ms of work.
const maxPartCount = 4000
