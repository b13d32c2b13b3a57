// Package stars converts the patterns of origins, in which only '*' is special.
package stars

import "strings"

var quoter = strings.NewReplacer(`\`, `\\`, `?`, `\?`, `[`, `\[`)

// Glob returns the pattern of KEYS that matches the same keys.
func Glob(pattern string) string { return quoter.Replace(pattern) }
