// Package daemon implements the duva program: it reads the configuration, starts a server, and stops it on a signal. It
// connects the other packages to the operating system, and makes no decisions about keys or clusters. It exports only
// [Main].
//
// A server goes through these steps:
//
//	main.go       reads the command line, and chooses between the server and tools such as --do
//	settings.go   completes the configuration with the machine's limits
//	log.go        opens the server log
//	directory.go  locks the working directory, and takes over existing Redis files
//	process.go    opens the ports, and gives the node its disk, its origins and its users
//	mode.go       starts the node: standalone, standalone with a write-ahead log, or as a cluster member
//	shutdown.go   waits for a signal or SHUTDOWN, saves the final RDB file, and closes everything in order
//
// assess.go, init.go, check.go and recover.go implement --assess, --init, --check and --recover. Startup shares its
// first checks with --check.
package daemon
