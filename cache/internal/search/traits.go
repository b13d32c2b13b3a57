package search

import "slices"

// Prefixes returns the prefixes of the keys that the index covers. There is at least one, and the empty prefix covers
// all keys.
func (d *Definition) Prefixes() []string { return slices.Clone(d.prefixes) }

// Level returns the lowest feature level that supports everything in the definition.
func (d *Definition) Level() int {
	if d.idleLimit > 0 {
		return temporaryLevel
	}
	if slices.ContainsFunc(d.fields, func(f field) bool { return f.typ == geoField || f.algorithm == vamana }) {
		return 5
	}
	return 4
}

// UnstemmedLanguage returns the index's LANGUAGE if it has text fields that Redis would stem but Duva cannot. Otherwise
// it returns "".
func (d *Definition) UnstemmedLanguage() string {
	if !d.isChinese() && slices.ContainsFunc(d.fields, func(f field) bool { return f.wantsStems() && !f.stemmed }) {
		return d.language
	}
	return ""
}
