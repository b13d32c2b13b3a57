package acl

import (
	"crypto/subtle"
	"slices"
)

// renewal lets new passwords for the default user be used in place of an old one. It is not an ACL rule, so it is
// never stored or sent to other nodes. It stops working once the old password is removed from the user.
type renewal struct {
	old   digest
	later []digest // newest last
}

// maxRenewals limits the length of renewal.later. Beyond that, the oldest password is dropped.
const maxRenewals = 4

// Renew returns a copy of the users in which the default user also accepts the next password, for as long as it accepts
// the old one. Earlier renewals of that password stay valid, because applications may have switched to them.
func (us *Users) Renew(old, next string) *Users {
	after, sum := *us, hash([]byte(next))
	if first := hash([]byte(old)); first != us.renewal.old {
		after.renewal = renewal{old: first}
	}
	if next != old {
		others := slices.DeleteFunc(slices.Clone(after.renewal.later), func(d digest) bool { return d == sum })
		after.renewal.later = append(others[max(0, len(others)+1-maxRenewals):], sum)
	}
	return &after
}

// WithoutRenewals returns a copy of the users in which the default user accepts only the passwords in its rules.
func (us *Users) WithoutRenewals() *Users {
	after := *us
	after.renewal = renewal{}
	return &after
}

// RenewedOtherThan reports whether a renewal lets the default user log in with any password other than the given one.
func (us *Users) RenewedOtherThan(password string) bool {
	sum := hash([]byte(password))
	return slices.ContainsFunc(us.renewal.valid(us.Default()), func(d digest) bool { return d != sum })
}

// valid returns the passwords that the renewal adds to those of u.
func (r *renewal) valid(u *User) []digest {
	if u.name != Default || !u.accepts(r.old) {
		return nil
	}
	return r.later
}

// admits reports whether the renewal lets u authenticate with the password whose hash is sum.
func (r *renewal) admits(u *User, sum digest) bool {
	right := 0
	for _, later := range r.valid(u) {
		right |= subtle.ConstantTimeCompare(later[:], sum[:])
	}
	return right == 1
}
