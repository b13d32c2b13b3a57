package ledger

// A Use is a consumer of memory. No byte is attributed to more than one Use.
type Use int

// The uses, in order of decreasing priority. The order matters: a use's headroom is computed from the sum of those
// above it. Snapshots and the uses after it, except BufferPool, shrink when a higher-priority use needs the memory.
const (
	Keys           Use = iota // keys, values, hash tables, and the CLIENT TRACKING tables
	Logs                      // Raft entries and snapshots that a diskless node must keep in memory
	LogCache                  // all other memory held by logs
	FreeCells                 // allocator fragmentation: free cells in the slabs that hold keys
	KeyspaceEvents            // the home shard's recent keyspace events, which other nodes may ask for
	Unsent                    // writes that an origin (a backing store) has not received yet, or has rejected

	Clients           // connections, buffers and inboxes, except for the five uses below
	Unauthenticated   // never counted, or anyone who can connect could force evictions
	IncomingValues    // about to be stored; not counted, because the write evicts for them itself
	Forwarded         // replies still arriving from other nodes; too short-lived to evict keys for
	CompressedReplies // copies of values in replies, which are only needed because of compression
	SubscriberBacklog // unread Pub/Sub messages; they only cause evictions if the machine is short of RAM

	PinnedScripts   // functions, and scripts that must not be evicted
	Sweeps          // key lists and values for dry runs of scripts that scan the keyspace
	Snapshots       // copy-on-write: old values that an RDB file or snapshot has yet to write
	ScriptSources   // scripts that may be evicted
	CompiledScripts // can be recompiled from their source
	BufferPool      // freed buffers kept for reuse
	HotValues       // the extra memory taken by keeping frequently used values decompressed

	numUses
)

// A Sheet records a node's memory usage at one point in time.
type Sheet struct {
	Plan      *Plan
	Bytes     [numUses]int64
	Evictable bool // whether the eviction policy can currently evict any key
}

// sumAbove returns the total size of all uses with a higher priority than u.
func (s *Sheet) sumAbove(u Use) (bytes int64) {
	for _, held := range s.Bytes[:u] {
		bytes += held
	}
	return bytes
}

// OfClients returns the total size of all client-related uses, from Clients through SubscriberBacklog.
func (s *Sheet) OfClients() int64 { return s.sumAbove(PinnedScripts) - s.sumAbove(Clients) }

// OfLogs returns the total memory held by logs.
func (s *Sheet) OfLogs() int64 { return s.Bytes[Logs] + s.Bytes[LogCache] }

// Shown returns the used_memory field of INFO, which is never less than Counted. Operators alert when it exceeds
// maxmemory, so it excludes fragmentation, and most of the memory that the node gives back under pressure.
func (s *Sheet) Shown() int64 {
	return s.Bytes[Keys] + s.OfLogs() + s.Bytes[Unsent] + s.OfClients() + s.countedCaches()
}

// Uncounted returns the part of Shown that doesn't count toward maxmemory.
func (s *Sheet) Uncounted() int64 {
	if s.Plan.MaxMemory == 0 {
		return s.OfLogs() + s.Bytes[Unauthenticated]
	}
	return s.Shown() - s.Counted()
}

// Counted returns the memory that counts toward maxmemory. It is on the hot path: every batch of commands calls it
// several times.
func (s *Sheet) Counted() int64 {
	logs := min(s.Bytes[Logs], s.Plan.maxCountedLogs)
	return s.Bytes[Keys] + logs + s.Bytes[Unsent] + s.CountedClients() + s.countedCaches()
}

// CountedClients returns the part of Counted that is due to clients.
func (s *Sheet) CountedClients() int64 {
	bytes := s.Bytes[Clients] + max(0, s.Bytes[CompressedReplies]-s.Plan.exemptCompressedReplies)
	if s.Bytes[SubscriberBacklog] > minReserve {
		bytes += max(0, s.Bytes[SubscriberBacklog]-s.availableReserve())
	}
	return min(bytes, s.Plan.maxCountedClients)
}

// countedCaches returns the part of Counted that is due to BufferPool and PinnedScripts. These may cause evictions, but
// must never cause a write to be rejected, so they only count while something can be evicted.
func (s *Sheet) countedCaches() int64 {
	if !s.Evictable {
		return 0
	}
	bytes := min(s.Bytes[BufferPool], s.Plan.maxCountedPool)
	if s.Bytes[PinnedScripts]+s.Bytes[SubscriberBacklog] > minReserve {
		exempt := max(0, s.availableReserve()-s.Bytes[SubscriberBacklog])
		bytes += min(max(0, s.Bytes[PinnedScripts]-exempt), s.Plan.maxCountedScripts)
	}
	return bytes
}

// availableReserve returns how much SubscriberBacklog and PinnedScripts may use together before they start to count
// toward maxmemory. Short-lived uses and unauthenticated clients don't reduce it, because that would let them cause
// evictions indirectly.
func (s *Sheet) availableReserve() int64 {
	// Free cells can only be reused by keys. If keys were evicted to make room for something else, such as client
	// buffers, the cells they left behind are stranded: they occupy RAM on top of maxmemory, at the expense of the
	// reserve.
	reusable := max(0, s.Plan.MaxMemory-s.dataBytes()-s.Bytes[Unsent]-s.Bytes[Clients])
	stranded := max(0, s.Bytes[FreeCells]-reusable)
	return max(minReserve, s.Plan.reserve-s.Bytes[LogCache]-s.Bytes[KeyspaceEvents]-stranded)
}
