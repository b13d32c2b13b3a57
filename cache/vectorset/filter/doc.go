// Package filter evaluates the FILTER expressions of VSIM against an element's JSON attributes.
//
//	f, err := filter.Compile([]byte(`.year >= 1980 and "drama" in .genres`))
//	matches := f.Match([]byte(`{"year": 1984, "genres": ["drama"]}`))
//
// An operand is a number, a string in single or double quotes, true, false, null, a list of those in brackets, or a
// selector such as .year, which names a top-level field. The operators are, from tightest to loosest:
//
//	! not
//	**                       groups from right to left
//	* / %
//	+ -                      only a literal number can have a minus sign
//	< <= > >= == != in
//	and &&
//	or ||
//
// true and false are 1 and 0. Two strings are equal if their bytes are, and null equals only null. In all other
// comparisons and in arithmetic, a string stands for its numeric value, or 0 if it has none. The operator in tests for
// an element of a list, or for a substring. 0, the empty string and null are false.
//
// Attributes don't match if a selected field is missing or contains an object, whatever the rest of the expression
// says. They need not be valid JSON after the last selected field. Results are the same on all CPUs, because a script
// can store them.
//
// # Differences from Redis
//
// Redis rejects true, false, a repeated !, and exponents with a sign. It decodes neither \u in attributes nor an escaped
// quote in an expression, so such strings never match there.
package filter
