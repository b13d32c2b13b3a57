package config

import "strings"

// IsSetting reports whether CONFIG recognizes name, as either a Duva setting or a Redis one.
func IsSetting(name string) bool {
	name = strings.ToLower(name)
	return lookup(name) != nil || foreignNamed[name] != nil
}
