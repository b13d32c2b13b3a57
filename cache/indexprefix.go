package cache

// Prefixes returns the prefixes of the keys that the index covers. There is at least one, and the empty prefix covers all keys.
func (x *Index) Prefixes() []string { return x.def.Prefixes() }
