package cache

import "duva/cache/replicacmd"

// bitmapCommands are the commands that treat strings as bitmaps.
var bitmapCommands = []Command{
	{Name: "bitcount", Syntax: "key [start [end [BYTE|BIT]]]", OptionLevel: bitCountLevel, Long: true, Flags: ReadOnly, KeyAccess: "RO access", Run: runBitCount,
		Group: "bitmap", Since: "2.6.0", Complexity: "O(N) where N is the length of the range", Summary: "Returns the number of ones in a string"},
	{Name: "bitfield", Syntax: "key [GET encoding offset|[OVERFLOW <WRAP|SAT|FAIL>] <SET encoding offset value:integer|INCRBY encoding offset increment> ...]",
		form: replicacmd.Itself, reach: fieldsReach, pads: fieldsPad, access: accessOfBitField,
		Flags: Write | DenyOOM, Level: 3, KeyAccess: "RW access update variable_flags", KeyNotes: "This command allows both access and modification of the key", Run: runBitField,
		Group: "bitmap", Since: "3.2.0", Complexity: "O(1) for each operation", Summary: "Reads, sets and increments integers of any width in a string"},
	{Name: "bitfield_ro", Syntax: "key [GET encoding offset [GET encoding offset ...]]", Flags: ReadOnly | Fast, KeyAccess: "RO access", Run: runBitFieldRO,
		Group: "bitmap", Since: "6.0.0", Complexity: "O(1) for each operation", Summary: "Reads integers of any width in a string"},
	{Name: "bitop", Syntax: "<AND|OR|XOR|NOT|DIFF|DIFF1|ANDOR|ONE> destkey:key key [key ...]", OptionLevel: bitOpLevel,
		Long: true, Flags: Write | DenyOOM, Level: 3, KeyAccess: "OW update|RO access", Run: runBitOp, private: unites,
		cost:  bitOpCost,
		Group: "bitmap", Since: "2.6.0", Complexity: "O(N) where N is the length of all strings", Summary: "Stores the result of an operation such as AND or XOR between the bits of strings"},
	{Name: "bitpos", Syntax: "key bit:integer [start [end [BYTE|BIT]]]", Long: true, Flags: ReadOnly, KeyAccess: "RO access", Run: runBitPos,
		Group: "bitmap", Since: "2.8.7", Complexity: "O(N) where N is the length of the range", Summary: "Returns the position of the first one or zero in a string"},
	{Name: "getbit", Syntax: "key offset", Flags: ReadOnly | Fast, KeyAccess: "RO access", Run: runGetBit,
		Traits: Brief, Group: "bitmap", Since: "2.2.0", Complexity: "O(1)", Summary: "Returns a bit of a string"},
	{Name: "setbit", Syntax: "key offset value:integer", Flags: Write | DenyOOM, Level: 3, Reach: 2, KeyAccess: "RW access update", Run: runSetBit,
		pads: setBitPads,
		form: replicacmd.Itself, fate: Kept,
		Group: "bitmap", Since: "2.2.0", Complexity: "O(1)", Summary: "Sets a bit of a string and returns the old one"},
}
