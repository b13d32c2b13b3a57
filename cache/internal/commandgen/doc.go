// Package commandgen generates random commands, transactions and scripts from a seed. Only tests import it.
//
// It knows no right reply. A test runs one sequence in two ways, and compares replies and data:
//
//	g := commandgen.New(seed)
//	for range 300 {
//		step := g.Next(now)
//		// ... run step.Commands in both ways
//	}
//
// [NewBulk] adds commands with thousands of arguments, in which elements repeat. A [Tenant] shares a server with
// other clients, and keeps to its own keys and to a number of bytes.
//
// Another test runs each write on large values, and compares the growth of the heap with the bound of its log entry.
//
// # Design
//
// The commands and their options come from the syntax in [cache.Commands], so none can be forgotten. Only the values
// of arguments are listed here, by their names. If a command never succeeds with these values, a test fails.
//
// A seed uses few types and few keys. With all of them at once, most commands would find no key, or one without a
// history (Groce and others, Swarm Testing, 2012). So a destination is often a source, too.
package commandgen
