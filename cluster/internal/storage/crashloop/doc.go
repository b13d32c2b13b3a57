// Package crashloop finds the log entry at which starts die. A kill for memory leaves no time for a log line, so a
// [NoteFile] writes a note to a file before a start applies an entry, and erases it afterwards. The next start reads
// what is left.
//
// The file has two lines of fixed length for each shard: the entry that is being applied, and the one at which earlier
// starts have died, until a start has passed it. Nothing is synced, because the page cache outlives the process.
//
// # Design
//
// Two system calls for each entry would slow every start. But a log ends soon after an entry that kills its server, so
// a start notes only the last entries. If it dies before them, the next one notes all.
//
// A note is evidence, and no proof: somebody may have killed the process. So no start ever skips an entry.
package crashloop
