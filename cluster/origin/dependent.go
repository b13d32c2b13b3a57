package origin

// Dependent is an origin that checks its depends options against its query.
type Dependent interface {
	// Dependencies returns the options that "depends auto" expands to, and a warning if keys may go stale. Either may
	// be "". It does not block.
	Dependencies() (derived, warning string)
}

// Dependencies calls o.Dependencies if o is a Dependent.
func Dependencies(o Origin) (derived, warning string) {
	if d, ok := o.(Dependent); ok {
		return d.Dependencies()
	}
	return "", ""
}

// ListDependencies returns the text that ORIGIN LIST appends to an origin's line.
func ListDependencies(o Origin) (text string) {
	derived, warning := Dependencies(o)
	if derived != "" {
		text += "  " + derived
	}
	if warning != "" {
		text += "  warning: " + warning
	}
	return text
}
