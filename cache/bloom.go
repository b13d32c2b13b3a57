package cache

import "duva/cache/bloom"

var bloomType = dataType{
	number: 1, bytes: bloom.Type, noun: "a Bloom filter", level: 4,
	group: "bloom", category: "bloom", module: "bf", commands: bloomCommands,
}

// bloomCommands defines the Bloom filter commands. The Since field is the RedisBloom version that introduced each one.
var bloomCommands = []Command{
	{Name: "bf.add", Syntax: "key item", Flags: Write | DenyOOM, KeyAccess: "RW insert",
		Run: moduleRun(bloom.Add), growth: moduleGrowth(bloom.AddGrowth),
		Since: "1.0.0", Complexity: "O(K) where K is the number of hash functions",
		Summary: "Adds an item to a Bloom filter"},
	{Name: "bf.card", Syntax: "key", Flags: ReadOnly | Fast, KeyAccess: "RO", Run: moduleRun(bloom.Card),
		Since: "2.4.4", Complexity: "O(1)",
		Summary: "Returns the number of items that were new when they were added to a Bloom filter"},
	{Name: "bf.debug", Syntax: "key", Flags: ReadOnly, Level: 13, KeyAccess: "RO", Run: moduleRun(bloom.Debug),
		Since: "1.0.0", Complexity: "O(L) where L is the number of layers",
		Summary: "Returns the parameters of each layer of a Bloom filter"},
	{Name: "bf.exists", Syntax: "key item", Flags: ReadOnly | Fast, KeyAccess: "RO access",
		Run:   moduleRun(bloom.Exists),
		Since: "1.0.0", Complexity: "O(K) where K is the number of hash functions",
		Summary: "Reports whether an item may have been added to a Bloom filter"},
	{Name: "bf.info", Syntax: "key [CAPACITY|SIZE|FILTERS|ITEMS|EXPANSION]", Flags: ReadOnly | Fast,
		KeyAccess: "RO", Run: moduleRun(bloom.Info),
		Since: "1.0.0", Complexity: "O(1)",
		Summary: "Returns the capacity, the size and other figures of a Bloom filter"},
	{Name: "bf.insert", Syntax: "key [CAPACITY capacity:integer] [ERROR error:double] [EXPANSION expansion:integer] [NOCREATE] [NONSCALING] ITEMS item [item ...]",
		Flags: Write | DenyOOM, Long: true, KeyAccess: "RW insert",
		Run: moduleRun(bloom.Insert), growth: moduleGrowth(bloom.InsertGrowth),
		Since: "1.0.0", Complexity: "O(K) for each item, where K is the number of hash functions",
		Summary: "Adds items to a Bloom filter, and creates it with the given options"},
	{Name: "bf.loadchunk", Syntax: "key iterator:integer data", Flags: Write | DenyOOM,
		KeyAccess: "RW update", Run: moduleRun(bloom.LoadChunk), growth: moduleGrowth(bloom.LoadChunkGrowth),
		Since: "1.0.0", Complexity: "O(N) where N is the size of the chunk",
		Summary: "Restores a part of a Bloom filter that BF.SCANDUMP has returned"},
	{Name: "bf.madd", Syntax: "key item [item ...]", Flags: Write | DenyOOM, Long: true,
		KeyAccess: "RW insert", Run: moduleRun(bloom.MAdd), growth: moduleGrowth(bloom.AddGrowth),
		Since: "1.0.0", Complexity: "O(K) for each item, where K is the number of hash functions",
		Summary: "Adds several items to a Bloom filter"},
	{Name: "bf.mexists", Syntax: "key item [item ...]", Flags: ReadOnly, Long: true,
		KeyAccess: "RO access", Run: moduleRun(bloom.MExists),
		Since: "1.0.0", Complexity: "O(K) for each item, where K is the number of hash functions",
		Summary: "Reports for several items whether they may have been added to a Bloom filter"},
	{Name: "bf.reserve", Syntax: "key error_rate:double capacity:integer [EXPANSION expansion:integer] [NONSCALING]",
		Flags: Write | DenyOOM | Fast, KeyAccess: "RW insert",
		Run: moduleRun(bloom.Reserve), growth: moduleGrowth(bloom.ReserveGrowth),
		Since: "1.0.0", Complexity: "O(1)",
		Summary: "Creates an empty Bloom filter with an error rate and a capacity"},
	{Name: "bf.scandump", Syntax: "key iterator:integer", Flags: ReadOnly, KeyAccess: "RO access",
		Run:   moduleRun(bloom.ScanDump),
		Since: "1.0.0", Complexity: "O(N) where N is the size of the chunk",
		Summary: "Returns a Bloom filter in chunks for BF.LOADCHUNK"},
}

// IsBloomFull reports whether reply is the error for a full Bloom filter, in a case where it would be full in Redis
// too.
func IsBloomFull(reply string) bool { return bloom.IsFull(reply) }
