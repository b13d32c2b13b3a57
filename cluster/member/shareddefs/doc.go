// Package shareddefs manages the definitions that all members share through the meta group: ACL users, function
// libraries, cluster port requirements, search indexes and shared settings. Each definition is a named string, a
// topology.Text.
//
// A Store holds the latest version of each kind, and tracks which versions are on disk. A Queue holds the changes that
// this node wants to make, and drives the first of them one Step at a time:
//
//	step := queue.Next(edit, facts)            // usually Propose
//	step = queue.Proposed(edit, outcome, now)  // usually Complete
//	queue.Remove(edit)
//
// # Rules
//
//  1. An entry takes effect only on the version that it was computed from (compare-and-swap). No change can overwrite
//     another, and an entry takes effect at most once, however often it is proposed.
//  2. A change is recomputed only if its last entry certainly had no effect. Otherwise it could be applied twice, or
//     fail because of its own effect.
//  3. A change fails, or ends as a no-op, only on the basis of definitions that are at least as new as the request.
//  4. A node never goes back to an older version, even if its meta group replica starts over.
//
// # Design
//
// Entries contain the resulting definitions rather than the clients' commands. The meta group therefore needs no parser
// for any kind, and replicas running different releases cannot disagree about an entry's effect.
package shareddefs
