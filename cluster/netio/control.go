package netio

import (
	"io"

	"duva/cluster/cli/admincli"
	"duva/cluster/level"
	"duva/config"
)

// Do sends the --do command to the server that is running with the same configuration, and prints the reply. An error
// reply is returned as an error. If another node leads the key, the command is sent there.
func Do(cfg *config.Config, out io.Writer) error { return admincli.Do(cfg, out) }

// CLI is like Do, but takes redis-cli's arguments and environment variables.
func CLI(args, env []string, stdout, stderr io.Writer) error {
	return admincli.CLI(args, env, stdout, stderr)
}

// HealthCheck sends a PING to the server that is running with the same configuration. It uses the first of these that
// is configured: the plain port, the Unix socket, the TLS port. A NOAUTH error also counts as healthy.
func HealthCheck(cfg *config.Config) error { return admincli.HealthCheck(cfg) }

// NotePolicies makes --check report eviction policies that differ in the running cluster that cfg belongs to.
func NotePolicies(cfg *config.Config) { admincli.NotePolicies(cfg, level.Policies) }

// Scale prepares a running cluster to consist of the nodes in --scale-to, and prints its progress. If it fails, the
// operator must not stop any node yet, but can safely run it again.
func Scale(cfg *config.Config, out io.Writer) error { return admincli.Scale(cfg, out) }
