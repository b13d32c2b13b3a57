// Package burst reads or writes many sockets with one system call, on Linux.
//
// It uses io_submit, which serves a non-blocking socket at once, and which containers allow, unlike io_uring. Where
// that does not work, each socket gets a call of its own, with the same results.
package burst
