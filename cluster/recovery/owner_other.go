//go:build !unix

package recovery

// handOver does nothing, because a file inherits its directory's permissions.
func handOver(_, _ string) {}
