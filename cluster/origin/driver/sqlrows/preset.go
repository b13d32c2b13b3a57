package sqlrows

import "regexp"

// zeroOrNull matches the defaults 0 and NULL as databases print them, such as 0.00 or '0'::bigint.
var zeroOrNull = regexp.MustCompile(`^[(']*(0*\.?0*|NULL)[)']*(::[\w (,)]+)?$`)

// IsPreset reports whether a column's default expression may make a counter start at something other than 0.
func IsPreset(expression string) bool { return !zeroOrNull.MatchString(expression) }
