//go:build !amd64

package bulk

// copyAhead leaves all bytes to the built-in function.
func copyAhead(_, _ []byte) int { return 0 }
