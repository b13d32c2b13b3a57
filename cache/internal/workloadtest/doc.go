// Package workloadtest generates ordinary days of a cache, and fails if the servers harm their clients for the sake of memory.
// It has only tests. The second command needs Linux with mount namespaces:
//
//	go test ./cache/internal/workloadtest -run SimulatedDays -sim.seeds 2000
//	go test -tags processes ./cache/internal/workloadtest -run RealDays -sim.seeds 200 -parallel 4 -timeout 60m
//
// With -days.program, real days run another server, such as an earlier release.
//
// # A day
//
// A seed chooses the plan: the mode, the policy, compression, how full the cache is, and the cores and the RAM of the
// machine. A client fills the cache with sessions. Then several clients follow their habits at the same time, each at
// some node, and in pipelines, transactions or scripts. One habit takes its commands from package commandgen. It covers
// all commands of package cache, except for those that change whole databases.
//
//	kind     the habits need             rule
//	roomy    half of the free memory     no key is evicted
//	full     a sixteenth of maxmemory    about as many bytes are evicted as are written
//	turning  (there are none)            the three promises of cache.md hold
//	pressed  more than the servers have  each server stays within the RAM of the manual
//
// The last rule holds on all days. Also, no command may get an error about memory, and no client that reads may lose
// its connection, a reply or a message.
//
// A full day ends with large values, and counts the keys after each. On a turning day, one application takes the place
// of the habits. It replaces all keys about twice, and knows the last use of each.
//
// # Events
//
// Most days have one of the events, which an operator carries out while the clients work. All rules hold through it,
// and no write waits for seconds while a majority is healthy. Only an event that ends processes excuses a lost
// connection or an error about a leader. The client then connects to some node, and repeats its commands or its habit.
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
// Only simulated days limit the wait for a reply, and have slow disks and links; a real day freezes the follower
// instead. Only real days upgrade from the program of the last release; a simulated cluster begins with its level.
//
// # Design
//
// The habits size themselves to the memory that is free before they begin. So the judge needs neither a model of the
// server nor the figures that the server reports under load, which may be the very fault. A comparison with Redis
// would not work in the simulator.
package workloadtest
