package outbound

import (
	"errors"
	"strings"
	"syscall"
)

// FileAddress returns the address of the socket file at path. As in Redis, a path that begins with @ is a file, too; Go
// would take it for a name in Linux's abstract namespace.
func FileAddress(path string) string {
	if strings.HasPrefix(path, "@") {
		return "./" + path
	}
	return path
}

// NobodyListens reports whether a connection has failed because no server listens at its address.
func NobodyListens(err error) bool {
	const onWindows = syscall.Errno(10061) // WSAECONNREFUSED
	return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, onWindows)
}
