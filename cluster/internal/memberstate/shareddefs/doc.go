// Package shareddefs has the texts that all members share through the meta group: the rules of the users, the libraries of
// functions, the demands on the cluster port, the definitions of search indexes, and the shared settings.
//
// A Store has the latest version of each kind, and knows which ones are on disk. A Queue has the changes that this node
// wants to make, and returns one Step after the other for the first of them:
//
//	step := queue.Next(edit, facts)            // usually Propose
//	step = queue.Proposed(edit, outcome, now)  // usually Complete
//	queue.Remove(edit)
//
// # Rules
//
//  1. An entry takes effect only on the version from which it was computed. So no change overwrites another one, and an
//     entry takes effect once at most, however often it is proposed.
//  2. A change is computed again only if its last entry has certainly had no effect. Otherwise it might be made twice,
//     or fail because of its own effect.
//  3. A change fails, or ends without an entry, only by texts that are at least as new as the change.
//  4. A node never returns to an older version, even if its replica of the meta group begins anew.
//
// # Design
//
// Entries have the resulting texts, and not the commands of clients. So the meta group needs no parser for any kind,
// and replicas of different releases cannot disagree about the effect of an entry.
package shareddefs
