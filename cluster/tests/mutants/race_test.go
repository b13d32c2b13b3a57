//go:build race

package mutants

import "testing"

// TestMain runs no test under the race detector: they start no goroutines.
func TestMain(*testing.M) {}
