package daemon

import (
	"fmt"
	"io"
	"runtime/debug"

	"duva/cluster/cli/assess"
	"duva/config"
)

// assessBytes is the Go runtime's soft memory limit for --assess, which may run alongside a Redis that fills the
// machine.
const assessBytes = 160 << 20

// assessSource implements --assess.
func assessSource(cfg *config.Config, stdout, stderr io.Writer) int {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(assessBytes))
	if err := assess.Run(cfg.Assess, cfg.RequirePass, stdout, stderr); err != nil {
		fmt.Fprintf(stderr, "duva: %v\n", err)
		return exitFailed
	}
	return 0
}
