// Package prefix infers an application's kinds of keys from a sample of key names.
//
//	table := prefix.Learn(names)
//	class := table.Find(key)
//
// A prefix is shared by several keys, and ends with the last word before their names begin to differ:
//
//	:1:django.contrib.sessions.cache8f3k...    :1:django.contrib.sessions.cache
//	spring:session:sessions:0b9e41c2-...       spring:session:sessions:
//	wp:3:posts:17                              wp:3:posts:
//	rate:10.0.3.7                              rate:
//
// A key belongs to the class of its longest prefix, or to the class Rest if it has none.
//
// A [Census] relearns the prefixes continually, and keeps statistics for each one. The statistics come from a [Sample]
// of the keys, and from the reads and removals that a [Pace] selects. Its [Smallness] tells the eviction policy which
// prefixes to protect, and which to score separately.
//
// # Design
//
// The package is a core: it has no goroutines, clocks or I/O. Its caller supplies the samples, and a wrong table never
// determines a command's result.
//
// Splitting at the first colon would find only one class in most frameworks, because they put the application's name
// first. Patterns such as user:*:cart distinguish more kinds, but require reading each name to its end. So only
// Smallness uses them, within large prefixes (pattern.go).
package prefix
