// Package layout tests the source code's structural rules: which package may import which, where goroutines may be
// started, what a core (a package that only makes decisions) must not use, and where files belong. It has no other
// code.
//
// A new package needs a row in rooms_test.go. The reason for each rule is given next to it.
package layout
