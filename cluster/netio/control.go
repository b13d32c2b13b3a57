package netio

import (
	"io"

	"duva/cluster/netio/internal/admincli"
	"duva/config"
)

// Do runs the command of --do on the server that runs with the same settings, and prints the reply. An error reply is
// returned as an error. If another node leads the key, the command runs there.
func Do(cfg *config.Config, out io.Writer) error { return admincli.Do(cfg, out) }

// CLI is Do for the arguments and the environment of redis-cli.
func CLI(args, env []string, stdout, stderr io.Writer) error {
	return admincli.CLI(args, env, stdout, stderr)
}

// HealthCheck sends a PING to the server that runs with the same settings: to its port, or else to its Unix socket, or
// else to its TLS port. The error for a missing password counts as healthy, too.
func HealthCheck(cfg *config.Config) error { return admincli.HealthCheck(cfg) }

// Scale prepares a running cluster for the nodes of --scale-to, and prints its progress. After an error, no node may
// be stopped, and Scale can be repeated.
func Scale(cfg *config.Config, out io.Writer) error { return admincli.Scale(cfg, out) }
