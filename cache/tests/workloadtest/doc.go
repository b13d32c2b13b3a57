// Package workloadtest generates ordinary days of cache traffic, and fails if the servers harm their clients in order
// to save memory. It contains only tests. The second command below needs Linux with mount namespaces:
//
//	go test ./cache/tests/workloadtest -run SimulatedDays -sim.seeds 2000
//	go test -tags processes ./cache/tests/workloadtest -run RealDays -sim.seeds 200 -parallel 4 -timeout 60m
//
// With -days.program, real days run a different server binary, such as an earlier release.
//
// # A day
//
// A seed determines the plan: the mode, the eviction policy, compression, how full the cache is, and the machine's
// cores and RAM. One client fills the cache with sessions. Then several clients concurrently run their habits (usage
// patterns), each against some node, using pipelines, transactions or scripts. One habit takes its commands from
// package commandgen, and covers all commands in package cache except FLUSHALL, FLUSHDB, SWAPDB and PFSELFTEST.
//
// There are four kinds of day, each with its own rule:
//
//	kind     the habits need             rule
//	roomy    half of the free memory     no key is evicted
//	full     a sixteenth of maxmemory    about as many bytes are evicted as are written
//	turning  (there are none)            the three guarantees in cache.md hold
//	pressed  more than the servers have  each server stays within the RAM that the manual specifies
//
// The last rule applies to all days. In addition, no command may get a memory error, and no client that keeps reading
// may lose its connection, a reply or a message.
//
// A full day ends by writing large values, and counts the keys after each one. On a turning day, a single application
// replaces the habits. It turns over all keys about twice, and tracks the last access to each.
//
// # Events
//
// On most days, an operator carries out one of the events while the clients are working. All rules continue to apply,
// and no write may wait for seconds while a majority is healthy. A lost connection or a leader error is acceptable only
// during an event that stops processes. The client then reconnects to any node, and repeats its commands or its habit.
//
// To add a habit, write a function that stays within client.share, and add it to habits.
//
// # Limits
//
// Simulated servers share the test's heap and don't use kernel sockets, so only real days measure RAM and can find bugs
// in package netio. On a real day, the seed does not determine the order in which clients run. If a busy machine causes
// an election, the interrupted clients stop early, and the day counts as skipped unless it has found harm.
//
// Only simulated days limit reply latency, and have slow disks and links; a real day freezes the follower instead. Only
// real days upgrade from the last release's binary; a simulated cluster just starts at the feature level before the
// newest.
//
// # Design
//
// The habits size themselves to the memory that is free before they start. The checker therefore needs neither a model
// of the server nor the statistics that the server reports under load, which may be exactly what is wrong. Comparing
// with Redis would not work in the simulator.
package workloadtest
