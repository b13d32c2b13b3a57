// Package ledger holds a node's memory accounting policy: what counts toward maxmemory, and how much memory each
// consumer may use. It is pure arithmetic. All sizes are in bytes unless their type says otherwise.
//
// A [Plan] holds the limits that follow from the machine and the configuration. A [Sheet] adds the current size of each
// consumer, or [Use]. Package node takes the measurements, fills in a Sheet, and enforces the result:
//
//	plan := ledger.NewPlan(machine, cfg)
//	sheet := ledger.Sheet{Plan: plan}
//	sheet.Bytes[ledger.Keys] = keys // and so on for each use
//	evict(sheet.Counted() - plan.MaxMemory)
//	scripts.LimitTexts(sheet.RoomForScriptSources())
//
// The reserve is the RAM that remains when the cache is full, minus a margin for the process and its garbage. Unread
// Pub/Sub messages and pinned scripts count toward maxmemory only beyond it. Keys and clients are measured as they
// change, and slow-moving uses once a second. Eviction, restores, INFO, the findings and --check all consult Plan and
// Sheet.
//
// Messages that are queued for another node are outside the ledger. If that node stalls while RAM is running out,
// package netio discards them, and the stalled node later disconnects its subscribers.
//
// # Design
//
// There are two limits. The first is maxmemory, which applies to [Sheet.Counted] and is enforced by evicting keys or
// rejecting writes. The second is the machine's RAM, which applies to everything. Each use responds to RAM pressure in
// its own way: slow subscribers are disconnected, snapshots spill to disk, and caches shrink.
//
// A typical machine has too little RAM beyond maxmemory to reserve every use's worst case at once. Instead, the uses
// are ordered by priority, and most may take only what the higher-priority ones have left, apart from a small minimum
// that keeps them working. TestAllSharesTogetherFitIntoTheRuleForRAM checks that the total fits in the recommended RAM,
// [Plan.NeededRAM].
//
// The counters themselves live in package node. Many goroutines update them concurrently, and only that package knows
// which of them can share a cache line without contention.
package ledger
