package acl

import (
	"crypto/sha256"
	"slices"
)

// Admins returns the SHA-256 hashes of the passwords that grant full control, which are those of the enabled users who
// may run ACL SETUSER. If the default user is among them, one of its passwords comes first. guarded is false if such a
// user needs no password, or if no user has a password and the default user is open to everyone.
func (us *Users) Admins() (passwords [][sha256.Size]byte, guarded bool) {
	setUser := us.catalog.Table.LookupFull([]byte("acl|setuser"))
	for _, u := range us.list {
		guarded = guarded || len(u.passwords) > 0
		if !u.enabled || !slices.ContainsFunc(u.selectors, func(s selector) bool { return s.allowed.has(setUser.ID) }) {
			continue
		}
		if u.noPass {
			return nil, false
		}
		for _, sum := range u.passwords {
			passwords = append(passwords, sum)
			if u.name == Default {
				passwords[0], passwords[len(passwords)-1] = sum, passwords[0]
			}
		}
		for _, sum := range us.renewal.valid(u) { // a node that has restarted knows only the latest one
			passwords = append(passwords, sum)
		}
	}
	return passwords, guarded || !us.Default().Open()
}
