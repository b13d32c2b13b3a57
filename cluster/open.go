package cluster

import (
	"duva/cluster/acl"
	"duva/persist/vfs"
)

// IsOpen reports whether a server would admit clients without a password. users are the users in its configuration, or
// nil if they are invalid, and disk is its data directory. It is safe to call while the server is running.
func IsOpen(users *acl.Users, disk vfs.Disk) bool {
	dir, err := readAuthFiles(disk) // CheckPassword reports the error
	return users != nil && err == nil && dir.IsOpen(users)
}
