package config

import "strings"

// Protection says which keys an eviction policy never evicts. A higher value protects more keys.
type Protection uint8

// The protections of the allkeys policies, the volatile policies and noeviction.
const (
	ProtectsNone Protection = iota
	ProtectsPersistent
	ProtectsAll
)

// Protection returns the keys that the policy never evicts. The empty policy protects none.
func (p Policy) Protection() Protection {
	switch {
	case p == NoEviction:
		return ProtectsAll
	case strings.HasPrefix(string(p), "volatile-"):
		return ProtectsPersistent
	}
	return ProtectsNone
}
