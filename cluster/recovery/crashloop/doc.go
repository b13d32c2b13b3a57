// Package crashloop identifies the log entry that crashes the server during startup. An OOM kill leaves no time to log
// anything, so a [NoteFile] writes a note to a file before an entry is applied, and erases it afterwards. The next
// startup reads any notes that are left.
//
// The file has two fixed-length lines per shard: the entry being applied, and the entry at which earlier startups died,
// which stays until a startup gets past it. Nothing is synced, because the page cache outlives the process.
//
// # Design
//
// Two system calls per entry would slow down every startup. But a log ends soon after an entry that kills its server,
// so a startup notes only the last entries. If it dies before reaching them, the next startup notes every entry.
//
// A note is evidence, not proof, because someone may have killed the process. Startup therefore never skips an entry.
package crashloop
