// Package module is the interface between the keyspace and the value types that live in their own packages. Package
// cache imports those packages, never the reverse, so a type sees the keyspace only through a [Call].
//
// A value of a [Type] is a byte string that only its type understands. The keyspace stores it like a string, preceded
// by one byte that identifies the type. So TYPE, COPY, RENAME, expiry, eviction, WATCH, scripts and snapshots need no
// type-specific code, apart from the type's RDB encoding.
//
// A command is a function that takes a Call. Its definition is in package cache, with all the others:
//
//	func Append(c *module.Call) {
//		v, ok := c.Open(0, Type)
//		if !ok {
//			return // the reply is WRONGTYPE
//		}
//		text := c.Scratch()
//		*text = append(append(*text, v.Bytes()...), c.Args[2]...)
//		v.Set(*text)
//		c.Event(0, "note.append")
//		c.Reply.Int(int64(v.Len()))
//	}
//
//	{Name: "note.append", Syntax: "key text", Level: 4, Flags: Write | DenyOOM | Module, KeyAccess: "RW insert",
//		Run: moduleRun(note.Append), ...}
//
// A type whose values grow without limit is a [MapType] instead, and its commands take a [MapCall]. A value is a
// B+ tree of entries, so a change costs the same however large the value is. All such types share one kind in package
// cache. Streams have their own kind, and their commands access their keys through [Containers].
//
// # Exact encoding
//
// Replicas must hold equal bytes, but Redis's formats lose details such as the boundaries of a series' blocks. So
// snapshots, shard moves and compressed dumps store some values in a private encoding, which needs feature level 13.
// RESTORE accepts it too. Ordinary dumps, backups, DUMP and Redis replicas always get Redis's form.
//
// A MapType's value is stored as its entries, with the RDB type 60 (rdb.TypeMap):
//
//	| 60 | key | format: 1 | entry | entry | ... | head |
//
//	entry  | key, below 2^64 - 1 | name                              | value |    in ascending order
//	head   | 2^64 - 1            | MapType.Number (1) | .Layout (1)  | value |
//
// Keys are RDB lengths, and names and values are RDB strings. Each type documents its entries. A release that changes
// their layout must raise Layout and convert the older layout when it loads it.
//
// A Type with a Check function is stored as a module value with the version ExactVersion. Its only field is a string
// with the value's bytes.
//
// # Replicas
//
// Each replica runs the same calls, so a command's effect must depend only on its values and its [Request]. A read
// must not modify the value, and a command that fails must not change anything.
//
// # Long commands
//
// If the command's definition sets Long, a large call may run in time slices. A call is large if it has an argument of
// 256 KiB, thousands of arguments, or about 256 KiB of values of a Parsed type. Other calls run while it is in
// [Keyspace.Pause]. The command should read and compute first and change its keys last, because Pause no longer yields
// after the first change. If another call changes one of its keys before then, Pause does not return, and the command
// is rerun without pausing. It must therefore keep no state outside its call.
package module
