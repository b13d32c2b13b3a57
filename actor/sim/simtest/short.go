package simtest

import "testing"

// shortDivisor is the factor by which go test -short shrinks the numbers of seeds and random rounds.
const shortDivisor = 10

// Rounds returns n, the number of seeds or rounds of a random test. With -short it returns a tenth of n, rounded up.
func Rounds[N int | uint64](n N) N {
	if testing.Short() {
		return (n + shortDivisor - 1) / shortDivisor
	}
	return n
}

// Slow skips a test with -short. It is for tests that take more than some 0.1 s and cannot shrink, because they need large values,
// real time or the compiler.
func Slow(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("too slow for -short")
	}
}
