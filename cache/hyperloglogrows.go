package cache

import "duva/cache/replicacmd"

// hyperLogLogCommands are the commands for HyperLogLogs.
var hyperLogLogCommands = []Command{
	{Name: "pfadd", Syntax: "key [element ...]", Flags: Write | DenyOOM | Fast, Level: 3, KeyAccess: "RW insert", Run: runPFAdd,
		Traits: Brief, form: replicacmd.Itself, cost: argumentsCost,
		Group: "hyperloglog", Since: "2.8.9", Complexity: "O(1) for each element", Summary: "Adds elements to a HyperLogLog, which estimates how many different ones there were"},
	{Name: "pfcount", Syntax: "key [key ...]", form: replicacmd.Itself, cost: sketchCost,
		Flags: ReadOnly | MayReplicate, KeyAccess: "RW access", KeyNotes: "RW because it may change the internal representation of the key, and propagate to replicas", Run: runPFCount,
		Group: "hyperloglog", Since: "2.8.9", Complexity: "O(N) where N is the number of keys", Summary: "Estimates the number of different elements in the union of HyperLogLogs"},
	{Name: "pfdebug", Syntax: "subcommand key", Flags: Write | DenyOOM | Admin, Level: 3, Internal: true, KeyAccess: "RW access", Run: runPFDebug, cost: registersCost,
		Group: "hyperloglog", Since: "2.8.9", Complexity: "N/A", Summary: "Returns details of a HyperLogLog for tests"},
	{Name: "pfmerge", Syntax: "destkey:key [sourcekey:key ...]", FirstKey: 1, LastKey: -1, KeyStep: 1,
		Flags: Write | DenyOOM, Level: 3, KeyAccess: "RW access insert|RO access", Run: runPFMerge, cost: sketchCost,
		private: claims,
		Group:   "hyperloglog", Since: "2.8.9", Complexity: "O(N) where N is the number of keys", Summary: "Stores the union of HyperLogLogs"},
	{Name: "pfselftest", Flags: Admin, Internal: true, Run: runPFSelfTest, cost: selfTestCost,
		Group: "hyperloglog", Since: "2.8.9", Complexity: "N/A", Summary: "Tests the implementation of HyperLogLogs"},
}
