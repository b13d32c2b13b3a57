package simtest

import (
	"fmt"
	"os"
)

// printTraces is a variable of the environment and no flag, so that one go test can pass it to any list of packages.
var printTraces = os.Getenv("SIM_TRACES") != ""

// PrintTrace prints the hash of a finished run if the environment has SIM_TRACES. run names the test and the seed.
// .ci/traces compares these lines between two commits.
func PrintTrace(run string, hash uint64) {
	if printTraces {
		fmt.Printf("sim-trace %s %016x\n", run, hash)
	}
}
