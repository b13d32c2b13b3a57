// Package keyvariants finds all keys of a changed row when the database treats several strings as one value: ann and
// ANN under a case-insensitive collation, or a UUID with and without dashes.
//
// A value has too many spellings to enumerate. So a [Rule] lists only the regular ones that applications usually write,
// such as all lowercase and all uppercase. A [Registry] remembers the irregular keys that a node has cached, such as
// Ann. A change invalidates both kinds.
//
// # Design
//
// Allowing only one spelling per value would need no registry, but would make mixed-case IDs unreadable. Registering
// every key would need no rule, but would take as much memory as the cached keys themselves.
package keyvariants
