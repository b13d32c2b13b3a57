// Package script runs the scripts of EVAL on the keys of a cache.Space. Package lua interprets them. This package has the table redis,
// which scripts use to run commands, and converts replies to values and back, as Redis does.
//
// There are only a few types. A [Store] has the scripts of a server. An [Engine] runs them, one after the other; the owner of some keys has
// one as its attachment. A session finds the [Script] of a client's EVAL or EVALSHA, and runs the row that fits the keys of the script:
//
//	store := script.NewStore(table)
//	*space.Attachment(new(cache.Call)) = script.NewEngine(store, false)
//
//	s, err := store.Load(text)
//	space.Do(&cache.Call{Cmd: s.Row(eval, script.Writes), Args: args, Keys: keys, Reply: reply})
//
// A [Library] has functions, which are scripts too. The [Libraries] of a server are those whose functions clients can call:
//
//	library, err := store.Library(text)
//	all, err := store.Libraries().With([]*script.Library{library}, false)
//	store.SetLibraries(all)
//	f := all.Function(name)
//	space.Do(&cache.Call{Cmd: f.Row(fcall, script.Writes), Args: args, Keys: keys, Reply: reply})
//
// # Same results everywhere
//
// Replicas run the same script instead of the commands that it has sent. So a script sees nothing that differs between nodes: the time is
// that of the call, random numbers follow from the call's seed, and the limits count steps and bytes, not time. The facts that a script
// needs from its server, such as the rights of its user, are in the log with the call: see [Conditions]. Commands whose reply depends on the
// node get a steady one: see deterministic.go. .docs/reference/compatibility.md lists them.
//
// # Before a run
//
// The syntax tree shows what a script may do: see facts.go. From that and the arguments follow the [Needs] of a call,
// and whether it is [Unbounded]. Whatever the tree leaves open counts as possible, so an obscure script is only slower.
//
// # Sweeps
//
// In a sharded cluster, a call without KEYS that scans needs the keys of several shards. sweep_single.go tries it on
// lists and copies of them, and sweep_ways.go decides how it really runs.
package script
