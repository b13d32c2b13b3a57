package cache

import "duva/cache/countmin"

var countMinType = dataType{
	number: 3, bytes: countmin.Type, noun: "a count-min sketch", level: 13,
	group: "cms", category: "cms", module: "bf", commands: countMinCommands,
}

// countMinCommands defines the count-min sketch commands. The Since field is the RedisBloom version that added them.
var countMinCommands = []Command{
	{Name: "cms.incrby", Syntax: "key item increment:integer [item increment:integer ...]", Flags: Write | DenyOOM,
		KeyAccess: "RW update", Traits: Brief, Run: moduleRun(countmin.IncrBy),
		Since: "2.0.0", Complexity: "O(D) for each item, where D is the depth",
		Summary: "Increments the counts of items in a count-min sketch"},
	{Name: "cms.info", Syntax: "key", Flags: ReadOnly | Fast, KeyAccess: "RO", Traits: Brief,
		Run:   moduleRun(countmin.Info),
		Since: "2.0.0", Complexity: "O(1)",
		Summary: "Returns the width, the depth and the total count of a count-min sketch"},
	{Name: "cms.initbydim", Syntax: "key width:integer depth:integer", Flags: Write | DenyOOM | Fast,
		KeyAccess: "RW insert", Run: moduleRun(countmin.InitByDim), growth: moduleGrowth(countmin.InitByDimGrowth),
		Since: "2.0.0", Complexity: "O(1)",
		Summary: "Creates a count-min sketch with a width and a depth"},
	{Name: "cms.initbyprob", Syntax: "key error:double probability:double", Flags: Write | DenyOOM | Fast,
		KeyAccess: "RW insert", Run: moduleRun(countmin.InitByProb), growth: moduleGrowth(countmin.InitByProbGrowth),
		Since: "2.0.0", Complexity: "O(1)",
		Summary: "Creates a count-min sketch with an error bound, and a probability of exceeding it"},
	{Name: "cms.merge", Syntax: "destination numkeys key [key ...] [WEIGHTS weight:integer [weight:integer ...]]",
		Flags: Write | DenyOOM | MovableKeys, Long: true, KeyAccess: "RW update|RO access",
		Run: moduleRun(countmin.Merge), growth: moduleGrowth(countmin.MergeGrowth),
		Since: "2.0.0", Complexity: "O(N) for each source, where N is the size of a sketch",
		Summary: "Replaces a count-min sketch with the weighted sum of others"},
	{Name: "cms.query", Syntax: "key item [item ...]", Flags: ReadOnly, KeyAccess: "RO access", Traits: Brief,
		Run:   moduleRun(countmin.Query),
		Since: "2.0.0", Complexity: "O(D) for each item, where D is the depth",
		Summary: "Returns the estimated counts of items in a count-min sketch"},
}
