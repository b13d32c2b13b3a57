package daemon

import (
	"errors"
	"fmt"
	"io"

	"duva/cluster/cli/setup"
	"duva/config"
)

// initialize implements --init.
func initialize(cfg *config.Config, stdout, stderr io.Writer) int {
	err := setup.Run(cfg, stdout, stderr)
	if err == nil {
		return 0
	}
	fmt.Fprintf(stderr, "duva: %v\n", err)
	if errors.Is(err, setup.ErrRefused) {
		return exitUsage
	}
	return exitFailed
}
