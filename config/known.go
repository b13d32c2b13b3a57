package config

import "strings"

// IsSetting reports whether name is a Duva or Redis setting, including those that CONFIG does not expose.
func IsSetting(name string) bool {
	name = strings.ToLower(name)
	return lookup(name) != nil || foreignNamed[name] != nil
}
