package driver

import (
	"strings"

	"duva/cluster/internal/origincache/driver/autodepends"
	"duva/config"
)

// Depends returns the dependencies in force, in the order of changes.Change.Source.
func (l *Line) Depends() []config.Dependency {
	if r := l.resolved.Load(); r != nil {
		return r.Depends
	}
	return l.Settings.Depends
}

// SetDepends puts dependencies in force. It reports whether they have changed: Source.Inspect must then raise the
// version.
func (l *Line) SetDepends(r *autodepends.Result) (changed bool) {
	before := l.Depends()
	l.resolved.Store(r)
	return !autodepends.Equal(before, r.Depends)
}

// Dependencies implements freshness.Dependent.
func (l *Line) Dependencies() (derived, warning string) {
	r := l.resolved.Load()
	if r == nil {
		return "", ""
	}
	return r.Options(), strings.Join(r.Warnings, "; ")
}
