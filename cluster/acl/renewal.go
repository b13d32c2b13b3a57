package acl

import "crypto/subtle"

// renewal lets a new password for the default user be used in place of an old one. It is not an ACL rule, so it is
// never stored or sent to other nodes. It stops working once the old password is removed from the user.
type renewal struct{ old, next digest }

// Renew returns a copy of the users in which the default user also accepts the next password, for as long as it accepts
// the old one. It replaces any earlier renewal.
func (us *Users) Renew(old, next string) *Users {
	after := *us
	after.renewal = renewal{hash([]byte(old)), hash([]byte(next))}
	return &after
}

// admits reports whether the renewal lets u authenticate with the password whose hash is sum.
func (r *renewal) admits(u *User, sum digest) bool {
	return u.name == Default && subtle.ConstantTimeCompare(r.next[:], sum[:]) == 1 && u.accepts(r.old)
}
