package cache

import "duva/cache/bloom"

// bloomCommands defines the Bloom filter commands. The Since field is the RedisBloom version that introduced each one.
var bloomCommands = []Command{
	{Name: "bf.add", Syntax: "key item", Flags: Write | DenyOOM | Module, Level: 4, KeyAccess: "RW insert",
		Run: moduleRun(bloom.Add), growth: moduleGrowth(bloom.AddGrowth),
		Group: "bloom", Since: "1.0.0", Complexity: "O(K) where K is the number of hash functions",
		Summary: "Adds an item to a Bloom filter"},
	{Name: "bf.card", Syntax: "key", Flags: ReadOnly | Fast | Module, KeyAccess: "RO", Run: moduleRun(bloom.Card),
		Group: "bloom", Since: "2.4.4", Complexity: "O(1)",
		Summary: "Returns the number of items that were new when they were added to a Bloom filter"},
	{Name: "bf.exists", Syntax: "key item", Flags: ReadOnly | Fast | Module, KeyAccess: "RO access",
		Run:   moduleRun(bloom.Exists),
		Group: "bloom", Since: "1.0.0", Complexity: "O(K) where K is the number of hash functions",
		Summary: "Reports whether an item may have been added to a Bloom filter"},
	{Name: "bf.info", Syntax: "key [CAPACITY|SIZE|FILTERS|ITEMS|EXPANSION]", Flags: ReadOnly | Fast | Module,
		KeyAccess: "RO", Run: moduleRun(bloom.Info),
		Group: "bloom", Since: "1.0.0", Complexity: "O(1)",
		Summary: "Returns the capacity, the size and other figures of a Bloom filter"},
	{Name: "bf.insert", Syntax: "key [CAPACITY capacity:integer] [ERROR error:double] [EXPANSION expansion:integer] [NOCREATE] [NONSCALING] ITEMS item [item ...]",
		Flags: Write | DenyOOM | Module, Level: 4, Long: true, KeyAccess: "RW insert",
		Run: moduleRun(bloom.Insert), growth: moduleGrowth(bloom.InsertGrowth),
		Group: "bloom", Since: "1.0.0", Complexity: "O(K) for each item, where K is the number of hash functions",
		Summary: "Adds items to a Bloom filter, and creates it with the given options"},
	{Name: "bf.loadchunk", Syntax: "key iterator:integer data", Flags: Write | DenyOOM | Module, Level: 4,
		KeyAccess: "RW update", Run: moduleRun(bloom.LoadChunk), growth: moduleGrowth(bloom.LoadChunkGrowth),
		Group: "bloom", Since: "1.0.0", Complexity: "O(N) where N is the size of the chunk",
		Summary: "Restores a part of a Bloom filter that BF.SCANDUMP has returned"},
	{Name: "bf.madd", Syntax: "key item [item ...]", Flags: Write | DenyOOM | Module, Level: 4, Long: true,
		KeyAccess: "RW insert", Run: moduleRun(bloom.MAdd), growth: moduleGrowth(bloom.AddGrowth),
		Group: "bloom", Since: "1.0.0", Complexity: "O(K) for each item, where K is the number of hash functions",
		Summary: "Adds several items to a Bloom filter"},
	{Name: "bf.mexists", Syntax: "key item [item ...]", Flags: ReadOnly | Module, Long: true,
		KeyAccess: "RO access", Run: moduleRun(bloom.MExists),
		Group: "bloom", Since: "1.0.0", Complexity: "O(K) for each item, where K is the number of hash functions",
		Summary: "Reports for several items whether they may have been added to a Bloom filter"},
	{Name: "bf.reserve", Syntax: "key error_rate:double capacity:integer [EXPANSION expansion:integer] [NONSCALING]",
		Flags: Write | DenyOOM | Fast | Module, Level: 4, KeyAccess: "RW insert",
		Run: moduleRun(bloom.Reserve), growth: moduleGrowth(bloom.ReserveGrowth),
		Group: "bloom", Since: "1.0.0", Complexity: "O(1)",
		Summary: "Creates an empty Bloom filter with an error rate and a capacity"},
	{Name: "bf.scandump", Syntax: "key iterator:integer", Flags: ReadOnly | Module, KeyAccess: "RO access",
		Run:   moduleRun(bloom.ScanDump),
		Group: "bloom", Since: "1.0.0", Complexity: "O(N) where N is the size of the chunk",
		Summary: "Returns a Bloom filter in chunks for BF.LOADCHUNK"},
}

// IsBloomFull reports whether reply is the error for a full Bloom filter, in a case where it would be full in Redis
// too.
func IsBloomFull(reply string) bool { return bloom.IsFull(reply) }

// BloomDefaults holds the parameters for Bloom filters that are created without options. The zero value selects Redis's
// defaults.
type BloomDefaults struct {
	Rate     float64 // bf-error-rate
	Capacity int64   // bf-initial-size
}

// BloomDefaultsOf returns the BloomDefaults for the given values of bf-error-rate and bf-initial-size.
func BloomDefaultsOf(rate float64, capacity int64) BloomDefaults {
	if rate == bloom.DefaultRate && capacity == bloom.DefaultCapacity {
		return BloomDefaults{}
	}
	return BloomDefaults{rate, capacity}
}

// SetBloomDefaults sets the defaults for all later commands. Every replica must run a given command with the same
// defaults.
func (s *Space) SetBloomDefaults(to BloomDefaults) {
	for _, st := range s.stores {
		st.bloom = to
	}
}
