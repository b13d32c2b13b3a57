package search

import "slices"

// Prefixes returns the prefixes of the keys that the index covers. There is at least one, and the empty prefix covers
// all keys.
func (d *Definition) Prefixes() []string { return slices.Clone(d.prefixes) }

// UnstemmedLanguage returns the index's LANGUAGE if it has text fields that Redis would stem but Duva cannot. Otherwise
// it returns "".
func (d *Definition) UnstemmedLanguage() string {
	if !d.isChinese() && slices.ContainsFunc(d.fields, func(f field) bool { return f.wantsStems() && !f.stemmed }) {
		return d.language
	}
	return ""
}
