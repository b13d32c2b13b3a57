// Package admincli implements the program's client modes: --do, --healthcheck and --scale-to. Each talks to a running
// server like any other client. The first two locate it from the same configuration that would start it, and --scale-to
// takes a list of addresses. CLI is like --do, but takes redis-cli's flags.
package admincli
