package findings

import "fmt"

// Feed describes the Redis replicas that replicate from this server with PSYNC.
type Feed struct {
	Gaps   []FeedGap
	Failed string // address of a replica whose replication failed in the last minute, or ""
	Cause  string
	Fenced bool // min-replicas-to-write refuses all writes

	// The memory that the keys use here, and would use without compression. Both are 0 unless Redis or Valkey is
	// replicating from this server.
	KeyBytes, RawBytes int64
}

// FeedGap describes a kind of write that a replica may have skipped.
type FeedGap struct{ Subject, Meaning string }

var feedGapRule = rule{id: "replica-may-lack-writes", severity: Warning,
	when: "Redis or Valkey is replicating from this server, and clients have made writes that it may not support",
	advice: "Before you move clients to the replica, check that its INFO shows unexpected_error_replies:0, and " +
		"compare the affected keys. Once you have fixed the cause, run REPLICAOF NO ONE, CONFIG RESETSTAT and " +
		"REPLICAOF on the replica to sync it again.",
	find: func(f *Facts, found func(string, string)) {
		if f.Feed == nil {
			return
		}
		for _, gap := range f.Feed.Gaps {
			found(gap.Subject, gap.Meaning)
		}
	}}

var feedFailureRule = rule{id: "replica-cannot-follow", severity: Warning,
	when: "in the last minute, a Redis or Valkey replica failed to complete its full sync or could not keep up with " +
		"writes",
	advice: "Check the replica's log. Redis must be 7.0 or later (7.4 if hash fields have TTLs, 8.8 if you have used " +
		"arrays, XNACK or XADD IDMP). It needs the modules for your other data types, and as many databases as this " +
		"server. If it is too slow, raise client-output-buffer-limit for replicas.",
	find: func(f *Facts, found func(string, string)) {
		if f.Feed != nil && f.Feed.Failed != "" {
			found(f.Feed.Failed, "Replica "+f.Feed.Failed+" cannot replicate from this server: "+f.Feed.Cause+".")
		}
	}}

var feedMemoryRule = rule{id: "replica-needs-more-memory", severity: Warning,
	when: "Redis or Valkey is replicating from this server, and the keys need an eighth more memory without " +
		"compression",
	advice: "Before you promote the replica, make sure that its maxmemory is 0 or above the used_memory in its INFO, " +
		"and that its machine has that much RAM. A replica ignores maxmemory, and starts evicting keys only when it " +
		"is promoted.",
	find: func(f *Facts, found func(string, string)) {
		const mb = 1e6
		if f.Feed == nil {
			return
		}
		if here, raw := f.Feed.KeyBytes, f.Feed.RawBytes; raw-here > max(here/8, mb) {
			found("", fmt.Sprintf("Redis does not compress values, so the replica needs about %d MB or more for the "+
				"keys that take %d MB here.", raw/mb, here/mb))
		}
	}}

var fenceRule = rule{id: "writes-stopped", severity: Warning,
	when:   "min-replicas-to-write is blocking all writes",
	advice: "Move your clients to the new server, or run CONFIG SET min-replicas-to-write 0 to accept writes again.",
	find: func(f *Facts, found func(string, string)) {
		if f.Feed != nil && f.Feed.Fenced {
			found("", "This server is rejecting all writes with NOREPLICAS, which is expected after a cutover to "+
				"another server.")
		}
	}}
