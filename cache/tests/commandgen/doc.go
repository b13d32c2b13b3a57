// Package commandgen generates random commands, transactions and scripts from a seed. Only tests import it.
//
// It does not know the correct replies. Instead, a test runs the same sequence in two ways, and compares the replies
// and the data:
//
//	g := commandgen.New(seed)
//	for range 300 {
//		step := g.Next(now)
//		// ... run step.Commands in both ways
//	}
//
// [NewBulk] adds commands with thousands of arguments, in which elements repeat. A [Tenant] shares a server with other
// clients, and stays within its own keys and a memory budget.
//
// Another test runs each write on large values, and compares the heap growth with the memory bound of the write's log
// entry.
//
// # Design
//
// The commands and their options come from the syntax in [cache.Commands], so none can be forgotten. Only the values of
// arguments are listed here, by their names. If a command never succeeds with these values, a test fails.
//
// Each seed uses only a few types and a few keys. If it used all of them, most commands would find a key that is
// missing or has no history (Groce et al., Swarm Testing, 2012). As a result, a command's destination is often one of
// its sources too.
package commandgen
