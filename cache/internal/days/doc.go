// Package days generates ordinary days of a cache, and fails if the servers harm their clients for the sake of memory.
// It has only tests. The second command needs Linux with mount namespaces:
//
//	go test ./cache/internal/days -run SimulatedDays -sim.seeds 2000
//	go test -tags processes ./cache/internal/days -run RealDays -sim.seeds 200 -parallel 4 -timeout 30m
//
// With -days.program, real days run another server, such as an earlier release.
//
// # A day
//
// A seed chooses the plan: the mode, the policy, compression, how full the cache is, and the cores and the RAM of the
// machine. A client fills the cache with sessions. Then several clients follow their habits at the same time, each at
// some node, and in pipelines, transactions or scripts. One habit takes its commands from package sequence. It covers
// all commands of package cache, except for those that change whole databases.
//
//	kind     the habits need             rule
//	roomy    half of the free memory     no key is evicted
//	full     a sixteenth of maxmemory    about as many bytes are evicted as are written
//	pressed  more than the servers have  each server stays within the RAM of the manual
//
// The last rule holds on all days. Also, no command may get an error about memory, and no client that reads may lose
// its connection, a reply or a message.
//
// To add a habit, write a function that keeps within client.share, and list it in habits.
//
// # Limits
//
// Simulated servers share the heap of the test and have no sockets of the kernel. So only real days measure the RAM,
// and notice faults in package netio. On a real day, the seed does not determine the order of the clients. If a busy
// machine causes an election, the clients that it interrupts end early, and the day counts as skipped unless it has
// harm.
//
// # Design
//
// The habits size themselves to the memory that is free before they begin. So the judge needs neither a model of the
// server nor the figures that the server reports under load, which may be the very fault. A comparison with Redis
// would not work in the simulator.
package days
