// Package drill runs a complete application against full servers, puts them through the incidents of ordinary
// operation, and counts the harm that the application would notice. It contains only tests, which need Linux, npm, pip
// and a build tag:
//
//	go test -tags processes ./cluster/tests/drill -v -short
//	go test -tags processes ./cluster/tests/drill -v -timeout 30m
//	go test -tags processes ./cluster/tests/drill -v -short -timeout 0 -run /replicated \
//		-drill.duration 1h -drill.settings 'maxmemory-policy allkeys-lhd; reads lease'
//
// Any harm fails the test. Without -short, it also runs two controls, Redis 8.8 (from $REDIS8) and the last release,
// both with LRU and no other settings, and then tolerates the lower of their counts. Redis always runs as a single
// server, with an append-only file in the modes where Duva has a log. See drill_test.go for the other flags. For a
// policy that weighs sizes, also try -drill.page 30, which makes locks larger than pages.
//
// # The application
//
// A page cache keeps the server full. Alongside it are sessions, locks, a rate limiter, a subscriber on each node, and
// two queues with delayed jobs: real BullMQ, whose jobs report their progress, and scripts like Laravel's. The clients
// use all nodes.
//
// # The modes
//
// The standalone, log and replicated modes use the memory and disk sizes that the manual recommends. They start on the
// last release, and are upgraded. In the replicated mode, one node misses an election during the upgrade and needs a
// snapshot. Next come a backlog and its draining, a paused node, a failover, a kill and a power cut, as far as the mode
// can survive them.
//
// The servers read their memory size from /proc, and their disk size from maxdisk. The OS enforces neither.
//
// The queues and queues-log modes have no maxmemory, and run only the queues. Their backlog nearly fills the machine.
// They have no outages, so they can also run real Dramatiq, which doesn't retry a job whose reply was lost. -short
// skips queues-log.
//
// Without -short, another test splits a replicated cluster that uses spread-keys, adds three nodes, and kills the home
// shard's leader. Six nodes must then hold at least 1.6 times as many pages as three did. This test has no controls.
// With -drill.duration, the six nodes go through backlogs, pauses and kills for that long.
//
// # Design
//
// The counts must not depend on the machine's speed. The application therefore advances in steps, each of which writes
// 1% of maxmemory, and no page, session or lock expires during a run. With free-running clients, a stalled client could
// legitimately lose its session. Only the publishers and the libraries' workers run freely, so that incidents hit
// requests in flight.
//
// Clients retry requests after an outage, as libraries do. The output shows how often, but that is not counted as harm.
// With maxmemory, peak memory above the RAM counts as harm. The peak excludes mapped files, which the kernel can drop.
//
// When Redis restarts from an append-only file, it forgets which keys were in use, and then evicts at random. The drill
// therefore deletes some pages before it restarts all servers, and doesn't test the first evictions afterwards.
package drill
