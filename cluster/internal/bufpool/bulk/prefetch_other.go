//go:build !amd64

package bulk

// copyAhead leaves all bytes to the built-in copy.
func copyAhead(_, _ []byte) int { return 0 }
