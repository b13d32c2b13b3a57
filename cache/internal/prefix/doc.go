// Package prefix learns from a sample of key names which kinds of keys an application has.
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
// A key belongs to the class of its longest prefix, or else to the class Rest.
//
// A [Census] learns again and again, and keeps the figures of each prefix. They come from a [Sample] of the keys, and
// from the reads and removals that a [Pace] selects. Its [Smallness] tells eviction which prefixes to spare, and
// which to rate apart.
//
// # Design
//
// The package is a core. Its caller supplies the samples, and a wrong table never decides a result.
//
// A cut at the first colon would see one class in most frameworks, because they put the name of the application first.
// Patterns such as user:*:cart tell more kinds apart, but each name must be read to its end. So only Smallness uses
// them, within large prefixes (pattern.go).
package prefix
