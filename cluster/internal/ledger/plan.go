package ledger

import (
	"math"

	"duva/config"
)

// unlimited stands for a limit that is not known. Sums of a few such limits do not overflow.
const unlimited = 1 << 60

// Machine is the computer or the container of a process.
type Machine struct {
	RAM       int64 // 0: not known
	DataLimit int64 // ulimit -d; 0: none
	Cores     int
}

// The memory that a process needs beside its heap.
const (
	leastProcessBytes = 14 << 20
	processBytes      = 32 << 20  // with a margin
	mappedBytes       = 192 << 20 // under ulimit -d, which also counts untouched pages, such as the stacks of threads
)

// Heap returns the bytes that the heap can get, or 0 if that is not known.
func (m Machine) Heap() int64 {
	resident := max(m.RAM-processBytes, m.RAM/2)
	switch {
	case m.DataLimit == 0:
		return resident
	case m.RAM == 0:
		return m.mapped()
	}
	return min(resident, m.mapped())
}

// mapped returns the part of DataLimit that the heap can get.
func (m Machine) mapped() int64 { return max(m.DataLimit-mappedBytes, m.DataLimit/4) }

// HeapWithoutGaps is Heap without the gaps that count under DataLimit, because Go never unmaps memory.
func (m Machine) HeapWithoutGaps() int64 {
	if m.DataLimit == 0 {
		return m.Heap()
	}
	return min(m.Heap(), m.mapped()-m.mapped()/8)
}

// RuntimeLimit returns the memory that Go's runtime may take with all its garbage, or math.MaxInt64 if that is not
// known. The rest of the RAM is for page tables, sockets and the code that runs.
func (m Machine) RuntimeLimit() int64 {
	limit := int64(math.MaxInt64)
	if m.RAM != 0 {
		limit = m.RAM - m.RAM/50 - 6<<20
	}
	if m.DataLimit != 0 {
		limit = min(limit, Machine{DataLimit: m.DataLimit}.HeapWithoutGaps())
	}
	return limit
}

// Plan has the limits and the shares of a node. It never changes, so any goroutine may read it.
type Plan struct {
	Machine
	MaxMemory int64 // 0: not set
	NeededRAM int64 // the manual's rule for RAM: see config.Config.NeededRAM

	// What the machine allows. All are unlimited if the machine is not known.
	heap    int64 // see Machine.Heap
	peak    int64 // the heap with the margin of the process, for memory that is soon free again
	ceiling int64 // of the keys; the rest is for garbage, and for the clients that drain them

	// The most that a use counts towards maxmemory.
	countedLogs    int64 // otherwise a node that receives a snapshot of all its keys would have them evicted
	countedClients int64 // otherwise a few clients that do not read would cause the eviction of all keys
	countedScripts int64
	countedPool    int64

	// What some uses may hold before they count.
	exemptPacked int64
	reserve      int64 // the RAM beside a full cache, for Messages and Scripts: see Sheet.freeReserve
}

// The shares that a use keeps on a machine without any room, so that it still works.
const (
	leastReserve  = 4 << 20
	leastTexts    = 2 << 20
	leastPrograms = 4 << 20 // enough for the scripts of a large job queue
	leastWarm     = 1 << 20

	// LeastSnapshots is that share of Snapshots.
	LeastSnapshots = 4 << 20
)

// mostPool is the largest share of Pool.
const mostPool = 32 << 20

// NewPlan returns the plan for a machine and its settings.
func NewPlan(m Machine, cfg *config.Config) *Plan {
	p := &Plan{Machine: m, MaxMemory: cfg.MaxMemory, NeededRAM: cfg.NeededRAM(m.Cores)}
	p.divideMachine()

	p.countedLogs = p.MaxMemory / 8
	p.countedClients = p.MaxMemory / 2
	p.countedScripts = p.MaxMemory / 4
	p.countedPool = p.poolShare()
	if cfg.Member() { // the entries of its log fill the pool, and the rule for RAM has room for these
		p.countedPool = min(p.countedPool, p.lackingRAM())
	}

	p.exemptPacked = p.MaxMemory/8 + 24<<20
	// The reserve ends well below usable(p.heap), so that keys are evicted before subscribers are disconnected.
	p.reserve = max(p.heap-p.heap/8-p.MaxMemory, p.scriptsShare())
	return p
}

// divideMachine sets the limits that follow from the machine alone.
func (p *Plan) divideMachine() {
	if p.Heap() == 0 {
		p.heap, p.peak, p.ceiling = unlimited, unlimited, unlimited
		return
	}
	p.heap = p.Heap()
	p.peak = p.heap
	p.ceiling = p.HeapWithoutGaps() - p.HeapWithoutGaps()/32
	if p.DataLimit == 0 {
		p.peak = max(p.peak, p.RAM-leastProcessBytes)
		// On a tiny machine, processBytes would leave less to the keys than the manual promises.
		p.ceiling = max(p.ceiling, (p.RAM-processBytes/2)/9*8)
	}
}

// usable returns the part of a heap that the uses may hold. The rest is for garbage and sockets.
func usable(heap int64) int64 { return heap - heap/16 }

// LeastRAM returns the RAM that a full cache needs even under a steady load.
func (p *Plan) LeastRAM() int64 { return p.MaxMemory + p.MaxMemory/8 + 15<<20 }

// spareRAM returns what the machine has beyond the rule for RAM.
func (p *Plan) spareRAM() int64 { return max(0, p.RAM-p.NeededRAM) }

// lackingRAM returns what the machine lacks of the rule for RAM.
func (p *Plan) lackingRAM() int64 { return max(0, p.NeededRAM-p.RAM) }

// RequestsShare returns the part of Clients from which further large requests wait in their sockets; 0: no limit.
// Delays cost CPU time, so it grows with the machine. It stays small, because keys are evicted for it.
func (p *Plan) RequestsShare() int64 {
	if p.MaxMemory == 0 {
		return 0
	}
	return max(4<<20, min(p.MaxMemory/64+p.spareRAM()/8, p.MaxMemory/16))
}

// WaitingShare returns the memory for the requests beyond RequestsShare: those in sockets, and those whose clients have
// left. Beyond it, new connections have to wait.
func (p *Plan) WaitingShare() int64 { return max(8<<20, (p.heap-p.MaxMemory)/4) }

// GarbageShare returns the freed values from which clients wait for a collection; 0: no limit. A collection takes only
// a millisecond or two, because records contain no pointers. Near RuntimeLimit, Go collects earlier by itself.
func (p *Plan) GarbageShare() int64 {
	if p.MaxMemory == 0 {
		return 0
	}
	return max(4<<20, p.MaxMemory/16)
}

// SocketsShare returns the memory that is divided among the sockets of subscribers; 0: no limit.
func SocketsShare(maxMemory int64) int64 { return maxMemory / 32 }

// The following shares are those of a full cache with the RAM of the rule, while no higher rank needs the memory.

func (p *Plan) scriptsShare() int64 { return 8<<20 + p.MaxMemory/32 }

func snapshotsShare(cache int64) int64 { return 8<<20 + cache/8 }

func (p *Plan) warmShare() int64 {
	if p.MaxMemory == 0 {
		return 64 << 20
	}
	return p.MaxMemory / 32
}

func (p *Plan) poolShare() int64 {
	if p.MaxMemory == 0 {
		return mostPool
	}
	return min(mostPool, p.MaxMemory/32)
}
