// Package drill runs a whole application in full servers, through the accidents of ordinary operation, and counts the
// harm that the application would notice. It has only tests, which need Linux, npm, pip and a build tag:
//
//	go test -tags processes ./cluster/internal/tests/drill -v -short
//	go test -tags processes ./cluster/internal/tests/drill -v -timeout 30m
//	go test -tags processes ./cluster/internal/tests/drill -v -short -timeout 0 -run /replicated \
//		-drill.duration 1h -drill.settings 'maxmemory-policy allkeys-lhd; reads lease'
//
// The test fails for any harm. Without -short, it also runs two controls, Redis 8.8 (in the variable REDIS8) and the
// last release, both with LRU and without further settings. It then allows the lower of their counts. Redis is always
// one server, with an append-only file where Duva has a log. drill_test.go has the other flags. Try a policy that
// weighs sizes also with -drill.page 30, which makes locks larger than pages.
//
// # The application
//
// A page cache keeps the server full. Beside it are sessions, locks, a rate limiter, a subscriber at each node, and
// two queues with delayed jobs: real BullMQ, whose jobs report their progress, and scripts like those of Laravel. The
// clients use all nodes.
//
// # The modes
//
// The modes standalone, log and replicated have memory and disks of the sizes that the manual recommends. They begin
// with the last release, and are upgraded while one node misses an election and needs a snapshot. Then follow a
// backlog and its draining, a paused node, a failover, a kill and a power cut, as far as the mode survives these.
//
// The servers read the size of their memory in /proc, and that of their disk in maxdisk. The system enforces neither.
//
// The modes queues and queues-log have no maxmemory, and only the queues. Their backlog nearly fills the machine. They
// also run real Dramatiq, which does not repeat a job whose reply an outage has lost. -short leaves out
// queues-log.
//
// Without -short, a further test splits a replicated cluster with spread-keys, adds three nodes, and kills the leader
// of the home. Six nodes must then hold at least 1.6 times the pages of three. It has no controls. With
// -drill.duration, the six nodes go through backlogs, pauses and kills for that long.
//
// # Design
//
// The counts must not depend on the speed of the machine. So the application advances in steps, each of which writes
// a hundredth of maxmemory, and no TTL ends during a run. Free-running clients would let a stalled one lose its session
// by rights. Only publishers and the workers of BullMQ run on their own, so that accidents meet requests in flight.
//
// A client repeats a request after an outage, as libraries do. The table shows how often, but the test does not judge
// that. With maxmemory, a peak above the RAM is a harm. The peak leaves out mapped files, which the kernel can drop.
//
// Redis with an append-only file forgets in a restart which keys were in use, and then evicts at random. So the drill
// deletes some pages before it restarts all servers, and does not test the first evictions after that.
package drill
