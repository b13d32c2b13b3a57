// Package ledger decides how a node divides its memory. It takes numbers and returns numbers, and all are bytes.
//
// A Plan follows from the machine and the settings, and has the limits and the fixed shares. A Sheet adds what each Use
// holds at one moment. The node measures, asks the sheet, and carries the answer out:
//
//	plan := ledger.NewPlan(machine, cfg)
//	sheet := ledger.Sheet{Plan: plan}
//	sheet.Bytes[ledger.Keys] = keys // and so on for each use
//	evict(sheet.Counted() - plan.MaxMemory)
//	scripts.LimitTexts(sheet.RoomForTexts())
//
// plan.go has the shares, sheet.go the uses and their sums, and room.go what a use may take beside the others.
//
// # Design
//
// There are two limits. maxmemory limits Sheet.Counted, and its remedy is to evict keys or to refuse writes. The
// machine limits all uses together, and each has a remedy of its own.
//
// The RAM beyond maxmemory is too small to give each use a fixed share for its worst case. So the uses have ranks, and
// each may take only what the higher ranks have left. Thus no byte is promised twice.
//
// The package keeps no counters. Many goroutines change these at once, and the node knows which can share a cache line.
package ledger
