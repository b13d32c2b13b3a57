// Package keyvariants finds the keys of a changed row if the database takes several texts for one value: ann and ANN in a
// collation that ignores case, or a UUID with and without dashes.
//
// A value has too many spellings to list them. So a [Rule] lists only the regular ones, which programs usually write:
// all in lower case or all in upper case. A [Register] remembers the irregular keys that a node has cached, such as
// Ann. A change invalidates the keys of both.
//
// # Design
//
// One spelling for each value would need no register, but ids in mixed case could not be read at all. A register for
// all keys would need no rule, but would take as much memory as the keys in the cache.
package keyvariants
