// Package layout has the tests for the rules of the source code: which package may import which, where goroutines
// start, what a core must not use, and where files lie. It has no other code.
//
// A new package needs a row in rooms_test.go. The reason for each rule stands beside it.
package layout
