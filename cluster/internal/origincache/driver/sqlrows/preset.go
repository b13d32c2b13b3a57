package sqlrows

import "regexp"

// nothing matches the defaults 0 and NULL as databases print them, such as 0.00 or '0'::bigint.
var zeroOrNull = regexp.MustCompile(`^[(']*(0*\.?0*|NULL)[)']*(::[\w (,)]+)?$`)

// IsPreset reports whether the default of a column, as SQL, may give a counter another start than 0.
func IsPreset(expression string) bool { return !zeroOrNull.MatchString(expression) }
