package moduletest

import "duva/cache/module"

// Linked implements module.Links.
func (s *Keyspace) Linked(_ int, name []byte, t *module.MapType) (module.MapValue, bool) {
	return s.Named(string(name), t)
}
