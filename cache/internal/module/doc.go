// Package module is the seam between the keyspace and types of values that have their own package. Package cache imports such a
// package and never the reverse: the type sees the keyspace only through a [Call].
//
// A value of a [Type] is a string of bytes that only its type understands. The keyspace stores it like a string, behind one byte that
// names the type. So TYPE, COPY, RENAME, expiry, eviction, WATCH, scripts and snapshots need no code in the type, except for its form
// in a dump.
//
// A command is a function of a Call. Its row is in package cache, with all other rows:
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
//	{Name: "note.append", Syntax: "key text", Level: 4, Flags: Write | DenyOOM | Module, KeyAccess: "RW insert", Run: moduleRun(note.Append), ...}
//
// A type with elements, such as the stream, has a kind and a row of functions in package cache instead. Its commands reach their keys through
// [Containers].
//
// # Replicas
//
// Each replica runs the same calls, so the effect of a command must follow from its arguments, its values, Call.Now and Call.Seed.
// A read changes no byte. A command that fails has changed nothing.
//
// # Long commands
//
// If the row has Long set, a call runs in slices when an argument or its values of a Parsed type have 256 KiB or more, or when it has
// thousands of arguments. Other calls run while it is in [Keyspace.Pause]. The command reads and computes first, and changes its keys last: from
// the first change on Pause does nothing. If another call changes one of its keys before, Pause does not return, and the command runs
// again in one piece. So it must keep no state outside its call.
package module
