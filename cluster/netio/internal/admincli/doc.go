// Package admincli is the client side of the program: --do, --healthcheck and --scale-to. Each finds a running server by
// the settings that would start it, and talks to it as any client does. CLI is --do with the flags of redis-cli.
package admincli
