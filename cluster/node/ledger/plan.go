package ledger

import (
	"math"

	"duva/config"
)

// unlimited is used in place of a limit that is unknown. It is well below math.MaxInt64 so that adding a few limits
// together cannot overflow.
const unlimited = 1 << 60

// Machine describes the resources of the host or container that the process runs in.
type Machine struct {
	RAM       int64 // 0 if unknown
	DataLimit int64 // RLIMIT_DATA (ulimit -d), or 0 if there is none
	Cores     int
}

// Estimates of the memory that the process needs outside the Go heap.
const (
	minProcessOverhead = 14 << 20
	processOverhead    = 32 << 20  // resident memory, including a safety margin
	mappedOverhead     = 192 << 20 // mapped memory; RLIMIT_DATA also counts untouched pages such as thread stacks
)

// HeapLimit returns how large the heap can grow before it exceeds either RAM or DataLimit, or 0 if both are unknown.
func (m Machine) HeapLimit() int64 {
	resident := max(m.RAM-processOverhead, m.RAM/2)
	switch {
	case m.DataLimit == 0:
		return resident
	case m.RAM == 0:
		return m.heapUnderDataLimit()
	}
	return min(resident, m.heapUnderDataLimit())
}

// heapUnderDataLimit returns how large the heap can grow before it exceeds DataLimit.
func (m Machine) heapUnderDataLimit() int64 { return max(m.DataLimit-mappedOverhead, m.DataLimit/4) }

// UsableHeapLimit is like HeapLimit, but allows for fragmentation. Go never unmaps memory, so holes in the heap still
// count toward DataLimit even after their pages have been returned to the kernel.
func (m Machine) UsableHeapLimit() int64 {
	if m.DataLimit == 0 {
		return m.HeapLimit()
	}
	return min(m.HeapLimit(), m.heapUnderDataLimit()-m.heapUnderDataLimit()/8)
}

// RuntimeLimit returns the soft memory limit for the Go runtime (GOMEMLIMIT), or math.MaxInt64 if the machine's limits
// are unknown. It leaves some RAM for page tables, socket buffers and the executable.
func (m Machine) RuntimeLimit() int64 {
	limit := int64(math.MaxInt64)
	if m.RAM != 0 {
		limit = m.RAM - m.RAM/50 - 6<<20
	}
	if m.DataLimit != 0 {
		limit = min(limit, Machine{DataLimit: m.DataLimit}.UsableHeapLimit())
	}
	return limit
}

// Plan holds the limits that depend only on the machine and the configuration. It is immutable and safe for concurrent
// use. When either input changes, the node replaces the whole Plan.
type Plan struct {
	Machine
	MaxMemory int64 // 0 if maxmemory is not set
	NeededRAM int64 // the RAM that the manual recommends; see config.Config.NeededRAM

	// Limits imposed by the machine. If the machine's size is unknown, all three are unlimited.
	heapLimit       int64 // for long-lived allocations
	peakLimit       int64 // for short-lived allocations, which may eat into the safety margin
	keyspaceCeiling int64 // for keys; leaves room for garbage, and for clients to read and delete keys

	// Caps on how much of each use counts toward maxmemory.
	maxCountedLogs    int64 // so that receiving a snapshot of the keyspace doesn't evict the keyspace
	maxCountedClients int64 // so that a few slow readers can't evict every key
	maxCountedScripts int64
	maxCountedPool    int64

	// Allowances that don't count toward maxmemory. The reserve is the RAM left over when the cache is full. It is
	// shared by SubscriberBacklog and PinnedScripts; see Sheet.availableReserve.
	exemptCompressedReplies int64
	reserve                 int64
}

// The minimum that each use gets even when no memory is left, so that the feature keeps working.
const (
	minReserve         = 4 << 20
	minScriptSources   = 2 << 20
	minCompiledScripts = 4 << 20 // enough for the scripts of a large job queue
	minHotValues       = 1 << 20

	// MinSnapshotBytes is the minimum for Snapshots.
	MinSnapshotBytes = 4 << 20
)

// maxPoolBytes caps BufferPool, however large maxmemory is.
const maxPoolBytes = 32 << 20

// NewPlan returns the plan for a machine and its settings.
func NewPlan(m Machine, cfg *config.Config) *Plan {
	p := &Plan{Machine: m, MaxMemory: cfg.MaxMemory, NeededRAM: cfg.NeededRAM(m.Cores)}
	p.setMachineLimits()

	p.maxCountedLogs = p.MaxMemory / 8
	p.maxCountedClients = p.MaxMemory / 2
	p.maxCountedScripts = p.MaxMemory / 4
	p.maxCountedPool = p.poolShare()
	// In a cluster, BufferPool is mostly filled by log entries, which NeededRAM already allows for. So the pool only
	// has to count toward maxmemory to the extent that the machine is smaller than recommended.
	if cfg.Member() {
		p.maxCountedPool = min(p.maxCountedPool, p.ramShortfall())
	}

	p.exemptCompressedReplies = p.MaxMemory/8 + 24<<20
	// The reserve must run out well before the heap does, so that we evict keys before we disconnect subscribers.
	p.reserve = max(p.heapLimit-p.heapLimit/8-p.MaxMemory, p.scriptsShare())
	return p
}

// setMachineLimits sets the limits that depend only on the machine.
func (p *Plan) setMachineLimits() {
	if p.HeapLimit() == 0 {
		p.heapLimit, p.peakLimit, p.keyspaceCeiling = unlimited, unlimited, unlimited
		return
	}
	p.heapLimit = p.HeapLimit()
	p.peakLimit = p.heapLimit
	p.keyspaceCeiling = p.UsableHeapLimit() - p.UsableHeapLimit()/32
	if p.DataLimit == 0 {
		p.peakLimit = max(p.peakLimit, p.RAM-minProcessOverhead)
		// On a very small machine, the full processOverhead would leave less for keys than the manual promises.
		p.keyspaceCeiling = max(p.keyspaceCeiling, (p.RAM-processOverhead/2)/9*8)
	}
}

// withoutGCMargin returns how much of a heap may hold live data. The rest is left for garbage and socket buffers.
func withoutGCMargin(heap int64) int64 { return heap - heap/16 }

// LeastRAM returns the RAM that a full cache needs even under a steady load. Unlike NeededRAM, it allows for no bursts.
func (p *Plan) LeastRAM() int64 { return p.MaxMemory + p.MaxMemory/8 + 15<<20 }

// ramSurplus returns how much more RAM the machine has than recommended.
func (p *Plan) ramSurplus() int64 { return max(0, p.RAM-p.NeededRAM) }

// ramShortfall returns how much less RAM the machine has than recommended.
func (p *Plan) ramShortfall() int64 { return max(0, p.NeededRAM-p.RAM) }

// LargeRequestLimit returns how much memory large requests may occupy before the node applies backpressure by leaving
// further ones unread in their sockets. It returns 0 if there is no limit.
//
// Backpressure costs CPU time, so the limit is higher on a machine with RAM to spare. It stays small because this
// memory counts toward maxmemory, and therefore evicts keys.
func (p *Plan) LargeRequestLimit() int64 {
	if p.MaxMemory == 0 {
		return 0
	}
	return max(4<<20, min(p.MaxMemory/64+p.ramSurplus()/8, p.MaxMemory/16))
}

// QueuedRequestLimit returns how much memory may be tied up in requests that LargeRequestLimit is holding back,
// including those from clients that have since disconnected. Above this limit, new connections have to wait.
func (p *Plan) QueuedRequestLimit() int64 { return max(8<<20, (p.heapLimit-p.MaxMemory)/4) }

// GarbageShare returns how many bytes of freed values may accumulate before clients have to wait for a garbage
// collection, or 0 if there is no limit. Forcing a collection is cheap (a millisecond or two) because the stored keys
// and values contain no pointers. Close to RuntimeLimit, the runtime collects sooner on its own.
func (p *Plan) GarbageShare() int64 {
	if p.MaxMemory == 0 {
		return 0
	}
	return max(4<<20, p.MaxMemory/16)
}

// SocketsShare returns the total size of the kernel send buffers that subscribers share, or 0 if there is no limit.
func SocketsShare(maxMemory int64) int64 { return maxMemory / 32 }

// The functions below return each use's normal share: what it gets when the cache is full, the machine has the
// recommended RAM, and no higher-priority use needs the memory.

func (p *Plan) scriptsShare() int64 { return 8<<20 + p.MaxMemory/32 }

func snapshotsShare(cacheBytes int64) int64 { return 8<<20 + cacheBytes/8 }

func (p *Plan) hotValuesShare() int64 {
	if p.MaxMemory == 0 {
		return 64 << 20
	}
	return p.MaxMemory / 32
}

func (p *Plan) poolShare() int64 {
	if p.MaxMemory == 0 {
		return maxPoolBytes
	}
	return min(maxPoolBytes, p.MaxMemory/32)
}
