package driver

import (
	"strings"

	"duva/cluster/origin/driver/autodepends"
	"duva/config"
)

// Depends returns the origin's current dependencies. changes.Change.Source is an index into them.
func (o *Origin) Depends() []config.Dependency {
	if r := o.resolved.Load(); r != nil {
		return r.Depends
	}
	return o.Settings.Depends
}

// SetDepends replaces the origin's dependencies, and reports whether they changed. If so, Source.Inspect must increase
// Status.Version.
func (o *Origin) SetDepends(r *autodepends.Result) (changed bool) {
	before := o.Depends()
	o.resolved.Store(r)
	return !autodepends.Equal(before, r.Depends)
}

// Dependencies implements origin.Dependent.
func (o *Origin) Dependencies() (derived, warning string) {
	r := o.resolved.Load()
	if r == nil {
		return "", ""
	}
	return r.Options(), strings.Join(r.Warnings, "; ")
}
