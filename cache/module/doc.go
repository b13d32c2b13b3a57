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
// A type with elements, such as a stream, instead has its own kind and table of functions in package cache. Its
// commands access their keys through [Containers].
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
