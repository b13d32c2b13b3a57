// Package burst reads from or writes to many sockets as one batch, to save system calls on Linux.
//
// It uses io_submit, which completes synchronously on non-blocking sockets and, unlike io_uring, is usually allowed in
// containers. Where io_submit does not work, the package falls back to one system call per socket, with the same
// results.
package burst
