// Package lua runs Lua 5.1 programs as Redis runs them. It does no I/O and reads no clock. Equal scripts with equal
// arguments give equal results, so replicas that run the same script hold the same keys. Only the last digit of functions such as math.sin
// may depend on the kind of processor.
//
// There are only a few types. [Compile] translates a text to a [Script]. A [State] has the global variables and the libraries, and runs
// one script after the other. A [Value] is a value of Lua:
//
//	state := lua.New()
//	script, err := lua.Compile("@user_script", text)
//	results, err := state.Run(script, seed, lua.Limits{Steps: 1e6, Bytes: 1 << 20}, nil)
//
// # From text to results
//
//	lex.go      text -> tokens
//	parse.go    tokens -> tree (tree.go), with each name resolved to its variable
//	code.go     tree -> instructions for a machine with registers (op.go)
//	run.go      runs the instructions
//
// # Limits
//
// A script has a budget of steps and one of bytes. A jump backwards, a call, and 16 instructions without either are a step each. An
// operation whose time depends on its data counts work in fractions of a [Step]. Bytes are those of all strings, tables, functions, stacks
// and call frames that the script creates. They also pay for work that happens once for each byte, such as the hash of a string. Every
// machine counts alike. A script that exceeds its budget ends with an error that the script cannot catch.
//
// With [Limits.Live], garbage does not count (see live.go), and calls, short loops and most library functions cost a
// fraction of these prices, which is nearer to their time. Older log entries need the full ones.
//
// [Limits.Room] lowers the budget of bytes to the free memory of a server. [State.Confine] changes it during a run.
//
// # Memory
//
// A state uses the memory of all strings, tables and functions again for the next script: see memory.go. So short scripts allocate
// nothing, and values and their texts are valid until [State.Release].
//
// # Order
//
// The order in which pairs returns the elements of a table depends only on the history of the table. It is the order of Redis's
// Lua, because a [Table] places its elements by the same rules: see table.go.
package lua
