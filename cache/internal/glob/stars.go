package glob

import "strings"

var quoter = strings.NewReplacer(`\`, `\\`, `?`, `\?`, `[`, `\[`)

// FromStars converts an origin's pattern, in which only '*' is special, to a glob pattern that matches the same keys.
func FromStars(pattern string) string { return quoter.Replace(pattern) }
