package glob

import "strings"

var quoter = strings.NewReplacer(`\`, `\\`, `?`, `\?`, `[`, `\[`)

// FromStars converts the pattern of an origin, in which only '*' is special, to a glob pattern for the same keys.
func FromStars(pattern string) string { return quoter.Replace(pattern) }
