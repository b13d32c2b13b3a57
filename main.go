// Duva is a distributed cache server that speaks the Redis protocol.
//
//	duva [settings-file] [--name value ...]
//
// See README.md, or run it with --help. .docs/dev/architecture.md is the map of the code.
package main

import (
	"os"

	"duva/cluster/daemon"
)

// main reads the settings, serves clients until a signal or SHUTDOWN, and saves the keys.
func main() {
	os.Exit(daemon.Main(os.Args, os.Environ(), os.Stdout, os.Stderr))
}
