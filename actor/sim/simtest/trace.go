package simtest

import (
	"fmt"
	"os"
)

// printTraces comes from an environment variable instead of a flag, so that a single go test command can apply it to
// any list of packages.
var printTraces = os.Getenv("SIM_TRACES") != ""

// PrintTrace prints the hash of a finished run if $SIM_TRACES is set. The run argument identifies the test and the
// seed. The script .ci/traces compares these lines between two commits.
func PrintTrace(run string, hash uint64) {
	if printTraces {
		fmt.Printf("sim-trace %s %016x\n", run, hash)
	}
}
