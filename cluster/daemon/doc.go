// Package daemon is the program duva: it reads the settings, starts a server, and stops it at a signal. It connects the
// other packages with the operating system, and decides nothing about keys or clusters. It exports only [Main], and is
// public only because main.go cannot import cluster/internal.
//
// A server's life has these steps:
//
//	main.go       reads the command line, and chooses between the server and tools such as --do
//	settings.go   completes the settings with the limits of the machine
//	log.go        opens the log of messages
//	directory.go  locks the working directory, and takes over the files of a Redis
//	process.go    opens the ports, and gives the node its disk, its origins and its users
//	mode.go       starts the node: standalone, standalone with a log, or as a member of a cluster
//	shutdown.go   waits for a signal or SHUTDOWN, saves the last dump, and closes all in order
//
// assess.go, init.go, check.go and recover.go are the tools --assess, --init, --check and --recover. A start shares its
// first checks with --check.
package daemon
