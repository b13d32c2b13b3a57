// Package simtest has the flags that all simulation tests share, prints the command that repeats a run, and shortens long tests
// by default. Only tests import it.
package simtest

import (
	"flag"
	"fmt"
	"runtime/debug"
	"strings"
	"testing"
)

var (
	seeds = flag.Int("sim.seeds", 0, fmt.Sprintf("number of seeds that each simulation runs; 0: %d for most of them", defaultSeeds))

	// FirstSeed is the first of these seeds.
	FirstSeed = flag.Uint64("sim.from", 1, "the first seed to run")

	// OneSeed is the only seed to run, to repeat a failure. 0 runs all seeds from FirstSeed.
	OneSeed = flag.Uint64("sim.seed", 0, "the only seed to run; its events are shown if it fails, or with -v")
)

// Seeds returns the number of seeds that a simulation runs. Without -sim.seeds this is usual, or a default if usual is 0. Both
// shrink in a short run.
func Seeds(usual int) int {
	relaxCollector()
	switch {
	case *seeds != 0:
		return *seeds
	case usual != 0:
		return Rounds(usual)
	}
	return Rounds(defaultSeeds)
}

// EndsEarly reports whether a test has failed under -failfast, which does not skip the parallel subtests that wait.
func EndsEarly(t *testing.T) bool {
	return t.Failed() && flag.Lookup("test.failfast").Value.String() == "true"
}

// ReplayCommand returns the command that runs the calling test with a single seed. The caller appends the seed.
func ReplayCommand(t *testing.T) string {
	pkg := "./..."
	if info, ok := debug.ReadBuildInfo(); ok {
		pkg = strings.TrimSuffix(info.Path, ".test") // the path of a test program
	}
	name, _, _ := strings.Cut(t.Name(), "/")
	command := fmt.Sprintf("go test %s -run '^%s$' -sim.seed=", pkg, name)
	if !Short() { // a seed may have more rounds in a long run
		command = "TEST_LENGTH=long " + command
	}
	return command
}
