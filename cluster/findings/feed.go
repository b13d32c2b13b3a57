package findings

import "fmt"

// Feed describes the replicas that follow this server with PSYNC.
type Feed struct {
	Gaps   []FeedGap
	Failed string // the address of a replica that could not follow within the last minute; "": none
	Cause  string
	Fenced bool // min-replicas-to-write refuses all writes

	// The memory that the keys take here, and would take without compression; 0: no Redis or Valkey follows.
	KeyBytes, RawBytes int64
}

// FeedGap describes a kind of writes that a replica may have skipped.
type FeedGap struct{ Subject, Meaning string }

var feedGapRule = rule{id: "replica-may-lack-writes", severity: Warning,
	when: "a Redis or Valkey follows this server, and clients have made writes that it may not know",
	advice: "Before you move clients to the replica, check that its INFO has unexpected_error_replies:0, and compare " +
		"the keys in question. After you have fixed the cause, send it REPLICAOF NO ONE, CONFIG RESETSTAT " +
		"and REPLICAOF again.",
	find: func(f *Facts, found func(string, string)) {
		if f.Feed == nil {
			return
		}
		for _, gap := range f.Feed.Gaps {
			found(gap.Subject, gap.Meaning)
		}
	}}

var feedFailureRule = rule{id: "replica-cannot-follow", severity: Warning,
	when: "within the last minute, a Redis or Valkey has not completed its full sync, or was too slow for the writes",
	advice: "Read the log of the replica. Redis must be 7.0 or later, 7.4 if hash fields have TTLs, and 8.8 after " +
		"XNACK or XADD IDMP. It needs the modules for your JSON documents and Bloom filters, and as many " +
		"databases as this server. If it is too slow, raise client-output-buffer-limit for replicas.",
	find: func(f *Facts, found func(string, string)) {
		if f.Feed != nil && f.Feed.Failed != "" {
			found(f.Feed.Failed, "The replica "+f.Feed.Failed+" cannot follow this server: "+f.Feed.Cause+".")
		}
	}}

var feedMemoryRule = rule{id: "replica-needs-more-memory", severity: Warning,
	when: "a Redis or Valkey follows this server, and the keys take an eighth more memory without compression",
	advice: "Before you promote the replica, make sure that its maxmemory is 0 or above the used_memory in its INFO, " +
		"and that its machine has that much. A replica ignores maxmemory, and evicts keys only when it is promoted.",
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
	when:   "min-replicas-to-write refuses all writes",
	advice: "Move the clients to the new server, or send CONFIG SET min-replicas-to-write 0 to accept writes again.",
	find: func(f *Facts, found func(string, string)) {
		if f.Feed != nil && f.Feed.Fenced {
			found("", "This server refuses all writes with NOREPLICAS, as it should after a switch to another server.")
		}
	}}
