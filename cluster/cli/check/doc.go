// Package check implements the part of --check that looks at the machine: files, certificates, ports, memory, origins
// and backups. It changes nothing, so the server may be running meanwhile.
//
// Package daemon adds the checks of the data directory, and prints the report. The checks that need a socket, or that a
// running server repeats, are in package netio.
package check
