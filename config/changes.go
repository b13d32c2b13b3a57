package config

import "fmt"

// NoteChange makes --check report that this configuration or data directory behaves differently than in 1.1.0. The
// text must say what changes, and what the operator can do about it. A change is not a warning, because a new
// deployment that relies on the new default is correct, and must pass --check --strict.
func (c *Config) NoteChange(format string, args ...any) {
	c.Notes = append(c.Notes, "changed in 2.0.0: "+fmt.Sprintf(format, args...))
}
