package vfs

import (
	"io/fs"
	"os"
	"runtime"
)

// New files and directories are closed to other users, whatever the umask is, because they hold keys and secrets.
const (
	fileMode fs.FileMode = 0o640
	dirMode  fs.FileMode = 0o750

	others fs.FileMode = 0o007
	group  fs.FileMode = 0o070
)

// IsExposed reports whether other users have access to a regular file or a directory. On Windows, where files inherit
// the permissions of their directory, it returns false.
func IsExposed(info fs.FileInfo) bool {
	return runtime.GOOS != "windows" && (info.Mode().IsRegular() || info.IsDir()) && info.Mode()&others != 0
}

// Restrict denies other users access to the file or directory at path. The group keeps its permissions and the setgid
// bit, on which the fsGroup of Kubernetes relies. The exception is a private file of the server's own group, as with
// Private.
func Restrict(path string, private bool) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	mode := info.Mode() &^ others
	if private && hasOwnGroup(info) {
		mode &^= group
	}
	return os.Chmod(path, mode)
}
