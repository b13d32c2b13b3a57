package cache

import "duva/cache/vectorset"

// vectorSetType describes vector sets. Redis puts their commands in no ACL category. Here they are in read or write.
var vectorSetType = dataType{
	maps: vectorset.Type, noun: "a vector set", level: 13, group: "vectorset", module: "vectorset", moduleVersion: 1,
	commands: []Command{
		{Name: "vadd", Arity: -5,
			Syntax: "key [REDUCE dim:integer] <FP32 blob|VALUES num:integer value:double [value:double ...]> " +
				"element [CAS] [NOQUANT|Q8|BIN] [EF effort:integer] [SETATTR attributes] [M links:integer]",
			Flags: Write | DenyOOM, KeyAccess: "RW update", Run: mapRun(vectorset.Add), growth: mapGrowth(vectorset.AddGrowth),
			Since: "8.0.0", Complexity: "O(D) for each of the index's cells, where D is the number of dimensions",
			Summary: "Adds an element to a vector set, or replaces its vector"},
		{Name: "vcard", Syntax: "key", Flags: ReadOnly | Fast, KeyAccess: "RO", Run: mapRun(vectorset.Cardinality),
			Traits: Brief, Since: "8.0.0", Complexity: "O(1)", Summary: "Returns the number of elements in a vector set"},
		{Name: "vdim", Syntax: "key", Flags: ReadOnly | Fast, KeyAccess: "RO", Run: mapRun(vectorset.Dimensions),
			Traits: Brief, Since: "8.0.0", Complexity: "O(1)", Summary: "Returns the number of dimensions of a vector set"},
		{Name: "vemb", Arity: -3, Syntax: "key element [RAW]", Flags: ReadOnly | Fast, KeyAccess: "RO access",
			Run: mapRun(vectorset.Embedding), Since: "8.0.0", Complexity: "O(log(N)+D) where D is the number of dimensions",
			Summary: "Returns the vector of an element, as far as quantization has preserved it"},
		{Name: "vgetattr", Syntax: "key element", Flags: ReadOnly | Fast, KeyAccess: "RO access",
			Run: mapRun(vectorset.GetAttributes), Traits: Brief, Since: "8.0.0", Complexity: "O(log(N))",
			Summary: "Returns the attributes of an element of a vector set"},
		{Name: "vinfo", Syntax: "key", Flags: ReadOnly | Fast, KeyAccess: "RO", Run: mapRun(vectorset.Info),
			Since: "8.0.0", Complexity: "O(1)", Summary: "Returns the size, quantization and other figures of a vector set"},
		{Name: "vismember", Syntax: "key element", Flags: ReadOnly | Fast, KeyAccess: "RO", Run: mapRun(vectorset.IsMember),
			Traits: Brief, Since: "8.2.0", Complexity: "O(log(N))", Summary: "Reports whether a vector set has an element"},
		{Name: "vlinks", Syntax: "key element [WITHSCORES]", Flags: ReadOnly, KeyAccess: "RO access",
			Run: mapRun(vectorset.Links), Since: "8.0.0", Complexity: "The same as VSIM",
			Summary: "Returns the nearest neighbors of an element, as one level of a graph", Tips: "nondeterministic_output"},
		{Name: "vrandmember", Syntax: "key [count:integer]", Flags: ReadOnly, KeyAccess: "RO access",
			Run: mapRun(vectorset.RandomMember), Since: "8.0.0", Complexity: "O(log(N)) for each element",
			Summary: "Returns random elements of a vector set, which may repeat if the count is negative",
			Tips:    "nondeterministic_output"},
		{Name: "vrange", Syntax: "key start end [count:integer]", Flags: ReadOnly, KeyAccess: "RO access",
			Run: mapRun(vectorset.Range), Since: "8.4.0", Complexity: "O(log(N)+M) where M is the number of elements returned",
			Summary: "Returns the elements of a vector set whose names are in a range"},
		{Name: "vrem", Syntax: "key element", Flags: Write, KeyAccess: "RW delete", Run: mapRun(vectorset.Remove),
			Since: "8.0.0", Complexity: "O(log(N)+D) where D is the number of dimensions",
			Summary: "Removes an element from a vector set"},
		{Name: "vsetattr", Syntax: "key element attributes", Flags: Write | Fast, KeyAccess: "RW update",
			Run: mapRun(vectorset.SetAttributes), Traits: Brief, Since: "8.0.0", Complexity: "O(log(N))",
			Summary: "Sets the attributes of an element of a vector set, or removes them if they are empty"},
		{Name: "vsim", Arity: -4,
			Syntax: "key <ELE element|FP32 blob|VALUES num:integer value:double [value:double ...]> " +
				"[WITHSCORES] [WITHATTRIBS] [COUNT count:integer] [EPSILON delta:double] [EF effort:integer] " +
				"[FILTER expression] [FILTER-EF filter-effort:integer] [TRUTH] [NOTHREAD]",
			Flags: ReadOnly, KeyAccess: "RO access", Run: mapRun(vectorset.Similar),
			Since: "8.0.0", Complexity: "O(N*D) at worst, where D is the number of dimensions",
			Summary: "Returns the elements that are most similar to a vector or an element", Tips: "nondeterministic_output"},
	},
}
