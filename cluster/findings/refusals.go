package findings

import "time"

const (
	refusalWindow = 10 * time.Second // how long an OOM reply counts as recent
	stalledDisk   = 20 * time.Second
)

// Refusals tracks the number of OOM error replies. Memory usage alone does not show whether writes fail: a large value
// is rejected even below maxmemory, and a leader also rejects writes for which a follower has no room.
type Refusals struct {
	count int64
	until time.Duration // the last OOM reply counts as recent until this value of Facts.Now
}

// Note records the total number of OOM replies so far. CONFIG RESETSTAT may have lowered it.
func (r *Refusals) Note(count int64, now time.Duration) {
	if count > r.count {
		r.until = now + refusalWindow
	}
	r.count = count
}

// refuses reports whether a client has recently received an OOM error.
func (f *Facts) refuses() bool { return f.Now < f.Refusals.until }

// canEvict reports whether the server can make room for a write.
func (f *Facts) canEvict() bool { return f.Evicts && !f.NoVictims }

// memoryFull reports whether writes fail because of this server's own memory.
func (f *Facts) memoryFull() bool {
	return !f.canEvict() && (f.memory() >= 1 || f.memory() > nearlyFull && f.refuses())
}

func findFullMemory(f *Facts, found func(string, string)) {
	switch {
	case !f.memoryFull():
	case f.Evicts:
		found("", "The server is rejecting writes because its memory is full and no key can be evicted: a volatile "+
			"maxmemory-policy evicts only keys with a TTL.")
	default:
		found("", "The server is rejecting writes because its memory is full.")
	}
}

// writesRefused has a longer delay than refusalWindow, so that a single command cannot trigger it.
var writesRefused = rule{id: "writes-refused", severity: Critical, memory: true, after: refusalWindow + 5*time.Second,
	when: "clients keep getting OOM errors, although this server has free memory or keys to evict",
	advice: "Raise maxmemory on all nodes, since every replica needs room for a write, or write smaller values. INFO " +
		"commandstats shows which commands were rejected.",
	find: func(f *Facts, found func(string, string)) {
		if f.refuses() && !f.memoryFull() {
			found("", "The server keeps rejecting commands because it or another node does not have enough memory "+
				"for them.")
		}
	}}

var diskStalled = rule{id: "disk-stalled", severity: Critical, rest: 5 * time.Second,
	when:   "the write-ahead log has been waiting for the disk for 20 s",
	advice: "Fix the disk or network volume that holds the data directory (dir). The server resumes automatically.",
	find: func(f *Facts, found func(string, string)) {
		if f.Disk.Flush >= stalledDisk {
			found("", "The disk has not responded for "+length(f.Disk.Flush)+", so this server cannot store writes.")
		}
	}}
