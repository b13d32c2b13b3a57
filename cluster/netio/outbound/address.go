package outbound

import (
	"errors"
	"strings"
	"syscall"
)

// FileAddress returns the address of the Unix socket file at path. As in Redis, a path that starts with @ is a file
// too, whereas Go would treat it as a name in Linux's abstract namespace.
func FileAddress(path string) string {
	if strings.HasPrefix(path, "@") {
		return "./" + path
	}
	return path
}

// NobodyListens reports whether err means "connection refused".
func NobodyListens(err error) bool {
	const onWindows = syscall.Errno(10061) // WSAECONNREFUSED
	return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, onWindows)
}
