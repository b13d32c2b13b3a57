package driver

import (
	"strings"

	"duva/cluster/internal/origincache/driver/autodepends"
	"duva/config"
)

// Depends returns the dependencies in force, in the order of changes.Change.Source.
func (o *Origin) Depends() []config.Dependency {
	if r := o.resolved.Load(); r != nil {
		return r.Depends
	}
	return o.Settings.Depends
}

// SetDepends puts dependencies in force. It reports whether they have changed: Source.Inspect must then raise the
// version.
func (o *Origin) SetDepends(r *autodepends.Result) (changed bool) {
	before := o.Depends()
	o.resolved.Store(r)
	return !autodepends.Equal(before, r.Depends)
}

// Dependencies implements freshness.Dependent.
func (o *Origin) Dependencies() (derived, warning string) {
	r := o.resolved.Load()
	if r == nil {
		return "", ""
	}
	return r.Options(), strings.Join(r.Warnings, "; ")
}
