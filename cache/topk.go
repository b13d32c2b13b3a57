package cache

import "duva/cache/topk"

var topKType = dataType{
	number: 4, bytes: topk.Type, noun: "a Top-K list", level: 13,
	group: "topk", category: "topk", module: "bf", commands: topKCommands,
}

const topKItemComplexity = "O(D+K) for each item, where D is the depth"

// topKCommands defines the Top-K commands. The Since field is the RedisBloom version that added them.
var topKCommands = []Command{
	{Name: "topk.add", Syntax: "key item [item ...]", Flags: Write | DenyOOM, KeyAccess: "RW access update",
		Traits: Brief, Run: moduleRun(topk.Add), growth: moduleGrowth(topk.AddGrowth),
		Since: "2.0.0", Complexity: topKItemComplexity,
		Summary: "Counts items in a Top-K list, and returns those that they expel"},
	{Name: "topk.count", Syntax: "key item [item ...]", Flags: ReadOnly, KeyAccess: "RO access", Traits: Brief,
		Run:   moduleRun(topk.Count),
		Since: "2.0.0", Complexity: topKItemComplexity,
		Summary: "Returns the estimated counts of items in a Top-K list"},
	{Name: "topk.incrby", Syntax: "key item increment:integer [item increment:integer ...]", Flags: Write | DenyOOM,
		KeyAccess: "RW access update", Traits: Brief,
		Run: moduleRun(topk.IncrBy), growth: moduleGrowth(topk.IncrByGrowth),
		Since: "2.0.0", Complexity: topKItemComplexity,
		Summary: "Increments the counts of items in a Top-K list, and returns those that they expel"},
	{Name: "topk.info", Syntax: "key", Flags: ReadOnly | Fast, KeyAccess: "RO", Traits: Brief,
		Run:   moduleRun(topk.Info),
		Since: "2.0.0", Complexity: "O(1)",
		Summary: "Returns the parameters of a Top-K list"},
	{Name: "topk.list", Syntax: "key [WITHCOUNT]", Flags: ReadOnly, KeyAccess: "RO access", Run: moduleRun(topk.List),
		Since: "2.0.0", Complexity: "O(K)",
		Summary: "Returns the items of a Top-K list, the most frequent first"},
	{Name: "topk.query", Syntax: "key item [item ...]", Flags: ReadOnly, KeyAccess: "RO access", Traits: Brief,
		Run:   moduleRun(topk.Query),
		Since: "2.0.0", Complexity: "O(K) for each item",
		Summary: "Reports whether items are in a Top-K list"},
	{Name: "topk.reserve", Syntax: "key topk:integer [width:integer depth:integer decay:double]",
		Flags: Write | DenyOOM | Fast, KeyAccess: "RW insert",
		Run: moduleRun(topk.Reserve), growth: moduleGrowth(topk.ReserveGrowth),
		Since: "2.0.0", Complexity: "O(1)",
		Summary: "Creates an empty Top-K list"},
}
