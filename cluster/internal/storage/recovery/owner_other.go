//go:build !unix

package recovery

// handOver does nothing, because a file inherits the rights of its directory.
func handOver(_, _ string) {}
