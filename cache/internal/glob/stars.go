package glob

import "strings"

var quoter = strings.NewReplacer(`\`, `\\`, `?`, `\?`, `[`, `\[`)

// FromWildcards converts a pattern in which only '*' is special, such as an origin's key pattern, to glob syntax.
func FromWildcards(pattern string) string { return quoter.Replace(pattern) }
