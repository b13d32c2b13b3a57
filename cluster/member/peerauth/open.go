package peerauth

import "duva/cluster/acl"

// IsOpen reports whether clients need no password once the stored users apply. users are the configured ones.
func (d *Directory) IsOpen(users *acl.Users) bool {
	return users.Default().Open() && d.withStoredUsers(users).Default().Open()
}
