// Package admincli implements the program's client modes: --do, --healthcheck and --scale-to. Each locates a running
// server from the same configuration that would start it, and talks to it like any other client. CLI is like --do, but
// takes redis-cli's flags.
package admincli
