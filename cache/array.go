package cache

import (
	"duva/cache/array"
	"duva/cache/module"
	"duva/cache/types"
)

var arrayType = dataType{
	maps: array.Type, noun: "an array", level: mapsLevel, group: "array", category: "array", commands: arrayCommands,
}

// arrayCommands defines the array commands. In their complexities, N is the number of elements in the array.
var arrayCommands = []Command{
	{Name: "arcount", Syntax: "key", Flags: ReadOnly | Fast, KeyAccess: "RO access", Traits: Brief,
		Run: mapRun(array.Count), Since: "8.8.0", Complexity: "O(1)",
		Summary: "Returns the number of elements in an array"},
	{Name: "ardel", Syntax: "key index [index ...]", Flags: Write | Fast, KeyAccess: "RW delete",
		Traits: Brief, Element: 2, Run: mapRun(array.Del), Since: "8.8.0", Complexity: "O(log(N)) for each index",
		Summary: "Deletes the elements at the given indexes of an array"},
	{Name: "ardelrange", Syntax: "key start end [start end ...]", Flags: Write,
		KeyAccess: "RW delete", Run: mapRun(array.DelRange), Since: "8.8.0",
		Complexity: "O(log(N)+M) for each range, where M is the number of deleted elements",
		Summary:    "Deletes the elements in ranges of an array"},
	{Name: "arget", Syntax: "key index", Flags: ReadOnly | Fast, KeyAccess: "RO access",
		Element: 2, Run: mapRun(array.Get), Since: "8.8.0", Complexity: "O(log(N))",
		Summary: "Returns the element at an index of an array"},
	{Name: "argetrange", Syntax: "key start end", Flags: ReadOnly, KeyAccess: "RO access",
		Run: mapRun(array.GetRange), Since: "8.8.0", Complexity: "O(log(N)+M) where M is the length of the range",
		Summary: "Returns the element, or nil, at each index in a range of an array"},
	{Name: "argrep", Arity: -6,
		Syntax: "key start:string end:string <EXACT string|MATCH string|GLOB pattern:string|RE pattern:string> " +
			"[<EXACT string|MATCH string|GLOB pattern:string|RE pattern:string> ...] " +
			"[AND|OR] [LIMIT limit:integer] [WITHVALUES] [NOCASE]",
		Flags: ReadOnly, KeyAccess: "RO access", Run: mapRun(array.Grep), Since: "8.8.0",
		Complexity: "O(log(N)+M) for each predicate, where M is the number of bytes in the range",
		Summary:    "Finds the elements in a range of an array that match texts, patterns or regular expressions"},
	{Name: "arinfo", Syntax: "key [FULL]", Flags: ReadOnly, KeyAccess: "RO access",
		Run: mapRun(array.Info), Since: "8.8.0",
		Complexity: "O(log(N)) for each slice of 4,096 indexes that has an element",
		Summary:    "Returns the size, the cursor and other figures of an array"},
	{Name: "arinsert", Syntax: "key value [value ...]", Flags: Write | DenyOOM | Fast, KeyAccess: "RW update",
		Traits: Brief, Run: mapRun(array.Insert), Since: "8.8.0", Complexity: "O(log(N)) for each value",
		Summary: "Stores values at the cursor of an array, and advances the cursor"},
	{Name: "arlastitems", Syntax: "key count [REV]", Flags: ReadOnly, KeyAccess: "RO access",
		Run: mapRun(array.LastItems), Since: "8.8.0", Complexity: "O(log(N)+M) where M is the count",
		Summary: "Returns the elements that were last inserted into an array"},
	{Name: "arlen", Syntax: "key", Flags: ReadOnly | Fast, KeyAccess: "RO access", Traits: Brief,
		Run: mapRun(array.Len), Since: "8.8.0", Complexity: "O(1)",
		Summary: "Returns the highest index of an array plus one"},
	{Name: "armget", Syntax: "key index [index ...]", Flags: ReadOnly | Fast, KeyAccess: "RO access",
		Element: 2, Run: mapRun(array.MGet), Since: "8.8.0", Complexity: "O(log(N)) for each index",
		Summary: "Returns the elements at several indexes of an array"},
	{Name: "armset", Syntax: "key index value [index value ...]", Flags: Write | DenyOOM | Fast,
		KeyAccess: "RW update", Traits: Brief, Element: 2, Run: mapRun(array.MSet), Since: "8.8.0",
		Complexity: "O(log(N)) for each value", Summary: "Stores values at several indexes of an array"},
	{Name: "arnext", Syntax: "key", Flags: ReadOnly | Fast, KeyAccess: "RO access", Traits: Brief,
		Run: mapRun(array.Next), Since: "8.8.0", Complexity: "O(1)",
		Summary: "Returns the index at which ARINSERT would store its next value"},
	{Name: "arop", Arity: -5, Syntax: "key start end <SUM|MIN|MAX|AND|OR|XOR|MATCH value|USED>", Flags: ReadOnly,
		KeyAccess: "RO access", Run: mapRun(array.Op), Since: "8.8.0",
		Complexity: "O(log(N)+M) where M is the number of elements in the range",
		Summary:    "Aggregates or counts the elements in a range of an array"},
	{Name: "arring", Syntax: "key size:integer value [value ...]", Flags: Write | DenyOOM, KeyAccess: "RW update",
		Traits: Brief, private: claims, Run: mapRun(array.Ring), Since: "8.8.0",
		Complexity: "O(log(N)) for each value, and O(N) if the size changes",
		Summary:    "Stores values in an array that wraps around at a given size"},
	{Name: "arscan", Syntax: "key start end [LIMIT limit:integer]", Flags: ReadOnly,
		KeyAccess: "RO access", Run: mapRun(array.Scan), Since: "8.8.0",
		Complexity: "O(log(N)+M) where M is the number of returned elements",
		Summary:    "Returns the elements in a range of an array, with their indexes"},
	{Name: "arseek", Syntax: "key index", Flags: Write | Fast, KeyAccess: "RW update", Traits: Brief,
		Run: mapRun(array.Seek), Since: "8.8.0", Complexity: "O(1)",
		Summary: "Sets the index at which ARINSERT and ARRING store their next value"},
	{Name: "arset", Syntax: "key index value [value ...]", Flags: Write | DenyOOM | Fast,
		KeyAccess: "RW update", Traits: Brief, Element: 2, Run: mapRun(array.Set), Since: "8.8.0",
		Complexity: "O(log(N)+M) where M is the number of values",
		Summary:    "Stores values at consecutive indexes of an array"},
}

// lookupIndexes begins a lookup for each index that a batch's commands use in an array, and returns their number. It
// does no harm if the value is another map.
func lookupIndexes(ways []types.Lookup, e *staged, indexes [][]byte) (n int) {
	in, value := e.d.st.containers, e.d.st.value(e.place)
	var m types.Map
	if in.OpenMap(&m, value); len(indexes) == 0 || !m.Large() {
		return 0
	}
	isLong := array.MostlyLong(module.Head(&m)) // then the chunks are few and small, and probably cached
	for _, index := range indexes {
		if k, ok := array.EntryKey(index, isLong); ok && in.LookupInMap(&ways[n], value, k) {
			n++
		}
	}
	return n
}
