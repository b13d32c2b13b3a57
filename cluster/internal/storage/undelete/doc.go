// Package undelete stores the files of a running server anew when somebody deletes them.
//
// A deleted file keeps its content while a process has it open. So while the log holds its lock, a Disk keeps a
// descriptor of each file that the next start needs. It looks for their names each second, when an operation misses
// one, and when the log is closed. It copies a missing file from its descriptor, and moves the open handles to the
// copy. The users of the Disk only notice a delay.
//
//	disk := undelete.New(vfs.OS, dir, logger)
//	log, report, err := persist.Open(disk, options)
//
// # Moves and copies
//
// Files and the directory are known by their inodes. If the directory is moved, the Disk follows it, provided that it
// is the working directory of the process. A file whose name leads to a copy counts as deleted, if the superblock there
// is of the present life of the log: then the copy has nothing that the server lacks. Any other log stays untouched,
// and operations fail until it is gone.
//
// # Limits
//
// A crash before the copies are complete loses the files. A copy needs room on the disk, and the users of its file wait
// for it. A file that somebody overwrites or truncates is not noticed. The RDB file is not restored, because operators
// move it away on purpose. At the limit of open files, a Disk gives up its descriptors: see fdlimit.go.
//
// # Design
//
// New snapshots from memory would save the keys, but not the votes and the uncommitted entries, on which other nodes
// rely. Copies save all, and neither Raft nor the log has to know of them. Linux cannot link a deleted file again.
package undelete
