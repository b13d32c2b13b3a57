package search

import "slices"

// Prefixes returns the prefixes of the keys that the index covers. There is at least one, and the empty prefix covers all keys.
func (d *Definition) Prefixes() []string { return slices.Clone(d.prefixes) }
