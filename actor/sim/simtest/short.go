package simtest

import (
	"os"
	"testing"
)

// shortDivisor is the factor by which a short run shrinks the numbers of seeds and random rounds.
const shortDivisor = 10

// Short reports whether the tests should run their short versions. They do unless TEST_LENGTH=long is set, and always
// with -short.
func Short() bool { return testing.Short() || os.Getenv("TEST_LENGTH") != "long" }

// Rounds returns n, the number of seeds or rounds of a random test. In a short run it returns a tenth of n, rounded up.
func Rounds[N int | uint64](n N) N {
	relaxCollector()
	if Short() {
		return (n + shortDivisor - 1) / shortDivisor
	}
	return n
}

// Slow marks a test that takes more than about 0.1 s and cannot be scaled down, because it needs large values, real
// time or the compiler. It is like Long, except that the test also runs with TEST_LENGTH=medium, the setting that CI
// uses for every change.
func Slow(t *testing.T) {
	t.Helper()
	relaxCollector()
	if os.Getenv("TEST_LENGTH") != "medium" {
		Long(t)
	}
}

// Long skips a test in a short run, unless the command line asks for seeds. It is for tests that take more than a few
// seconds.
func Long(t *testing.T) {
	t.Helper()
	relaxCollector()
	if Short() && *seeds == 0 && *OneSeed == 0 {
		t.Skip("too slow for a short run: set TEST_LENGTH=long")
	}
}
