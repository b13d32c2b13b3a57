package freshness

import "duva/cluster/origin"

// Dependent is an origin that compares the option depends with its query.
type Dependent interface {
	// Dependencies returns the options for which "depends auto" stands, and the reason why keys may stay old. Each may
	// be "". It does not block.
	Dependencies() (derived, warning string)
}

// Dependencies calls that method of an origin, if it is a Dependent.
func Dependencies(o origin.Origin) (derived, warning string) {
	if d, ok := o.(Dependent); ok {
		return d.Dependencies()
	}
	return "", ""
}

// ListDependencies returns the end of an origin's line in ORIGIN LIST.
func ListDependencies(o origin.Origin) (text string) {
	derived, warning := Dependencies(o)
	if derived != "" {
		text += "  " + derived
	}
	if warning != "" {
		text += "  warning: " + warning
	}
	return text
}
