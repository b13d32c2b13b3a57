package timeseries

import (
	"duva/cache/module"
	"duva/cache/timeseries/block"
)

// Policy decides what happens when a new sample has the timestamp of an existing one.
type Policy uint8

// The numbers are those of Redis, and are stored.
const (
	PolicyUnset Policy = iota // ts-duplicate-policy applies
	PolicyBlock
	PolicyLast
	PolicyFirst
	PolicyMin
	PolicyMax
	PolicySum
)

var policyNames = [...]string{"", "block", "last", "first", "min", "max", "sum"}

// String returns the policy's name in lowercase.
func (p Policy) String() string { return policyNames[p] }

// parsePolicy returns the policy with a name, ignoring case, or PolicyUnset.
func parsePolicy(name []byte) Policy {
	for p := PolicyBlock; p <= PolicySum; p++ {
		if module.Is(name, p.String()) {
			return p
		}
	}
	return PolicyUnset
}

// resolve returns the value that remains, or false if the policy refuses the new one.
func (p Policy) resolve(old, fresh float64) (float64, bool) {
	switch {
	case p == PolicyBlock:
		return 0, false
	case p == PolicyLast && isNumber(fresh), p == PolicyFirst && !isNumber(old):
		return fresh, true
	case p == PolicyLast, p == PolicyFirst:
		return old, true
	case isNumber(old) != isNumber(fresh):
		return 0, false
	case p == PolicySum:
		return block.Canonical(old + fresh), true
	case p == PolicyMin && fresh < old, p == PolicyMax && fresh > old:
		return fresh, true
	}
	return old, true
}
