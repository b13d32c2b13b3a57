package settings

import (
	"maps"
	"strings"

	"duva/config"
)

// maxTextBytes limits the values of another node. A longer text counts as empty.
const maxTextBytes = 64 << 10

// Compared returns the values in which a node should not differ from the others, as a text for Parse.
func Compared(cfg *config.Config) string {
	values := Values(cfg.Compared())
	maps.Copy(values, Of(cfg))
	return values.lines()
}

// Parse returns the values in a text that has one name=value in each line.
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

// Differing returns the settings for which another node has other values, by name. Releases have different settings, so
// it leaves out those that only one of the nodes has.
func (v Values) Differing(other Values) (names []string) {
	for _, name := range v.names() {
		if value, known := other[name]; known && value != v[name] {
			names = append(names, name)
		}
	}
	return names
}
