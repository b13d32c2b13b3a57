// Package spill buffers snapshot data in an on-disk [Queue] when the reader cannot keep up.
//
// # Design
//
// The file holds snapshot bytes that are already encoded, rather than the items of the copy-on-write snapshot, so it
// needs no format of its own. It is never synced, and is unlinked right after creation if the OS allows that, so a
// crash leaves nothing behind.
package spill
