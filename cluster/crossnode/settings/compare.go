package settings

import (
	"maps"
	"strings"

	"duva/config"
)

// maxTextBytes limits the size of another node's encoded values. Longer input is treated as empty.
const maxTextBytes = 64 << 10

// Compared returns the values that should be the same on all nodes, in the format that Parse reads.
func Compared(cfg *config.Config) string {
	values := Values(cfg.Compared())
	maps.Copy(values, Of(cfg))
	return values.lines()
}

// Parse decodes a string with one name=value pair per line.
func Parse(text string) Values {
	values := Values{}
	if len(text) > maxTextBytes {
		return values
	}
	for line := range strings.SplitSeq(text, "\n") {
		if name, value, ok := strings.Cut(line, "="); ok {
			values[name] = value
		}
	}
	return values
}

// Differing returns the sorted names of the settings whose values differ in other. It omits settings that only one side
// has, because different releases have different settings.
func (v Values) Differing(other Values) (names []string) {
	for _, name := range v.names() {
		if value, known := other[name]; known && value != v[name] {
			names = append(names, name)
		}
	}
	return names
}
