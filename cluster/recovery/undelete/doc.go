// Package undelete recreates a running server's files when someone deletes them.
//
// A deleted file keeps its contents as long as a process has it open. While the log holds its lock, a Disk therefore
// keeps a descriptor for every file that the next startup needs. It checks that these files still exist once a second,
// when an operation fails to find one, and when the log is closed. It copies a missing file from its descriptor, and
// switches the open handles to the copy. Users of the Disk notice only a delay.
//
//	disk := undelete.New(vfs.OS, dir, logger)
//	log, report, err := persist.Open(disk, options)
//
// # Moves and copies
//
// Files and the directory are identified by inode. If the directory is moved, the Disk follows it, provided that it is
// the process's working directory. A file that was replaced by a copy is treated as deleted if the superblock there
// comes from the log's current run, because the copy then holds nothing that the server doesn't have. Any other log is
// left untouched, and operations fail until it is removed.
//
// # Limits
//
// A crash before the copies are complete loses the files. A copy needs disk space, and blocks the file's users while it
// is being made. Overwriting or truncating a file goes undetected. The RDB file is not restored, because operators move
// it away on purpose. At the open file limit, a Disk gives up its descriptors; see fdlimit.go. On Windows, nothing is
// protected.
//
// # Design
//
// Taking new snapshots from memory would save the keys, but not the votes and uncommitted entries that other nodes rely
// on. Copying saves everything, and is invisible to Raft and the log. Linux cannot relink a deleted file.
package undelete
