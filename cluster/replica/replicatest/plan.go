package replicatest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"duva/cluster/replica"
	"duva/persist"
	"duva/raft"
)

// Plan describes a run: sizes, settings, and faults with their times. DrawPlan draws it from the seed. It tosses a coin
// for each kind of fault and then draws a rate, so some runs have no fault of a kind and others have many.
type Plan struct {
	Seed                    uint64
	Nodes, Groups, Voters   int
	Clients, Pipeline, Keys int
	Rate                    int // operations per second, roughly
	Padding                 int // the most bytes that are added to a command
	Duration                time.Duration
	DownMax                 time.Duration // the longest time that a node stays down

	Raft                              raft.Options
	Queues                            replica.Limits
	Yield                             int // per mille of the ports' calls during which other actors of the node run
	ChunkBytes                        int
	SegmentBytes, LogMax, SnapshotLog int64
	Scan                              int // one in this many flushes is compared with a scan of the disk
	Limits                            LogLimits
	Fsync                             persist.Policy // under a weak one, power cuts that would lose committed entries become kills

	// Sabotage breaks the world itself, so that a check must fail: see TestEachSabotageFailsItsCheck.
	Sabotage Sabotage

	Faults Faults
}

// LogLimits are limits of a node's log that short runs reach only if they are small. 0 means the production value.
type LogLimits struct {
	FlushBytes, Check      int // of the log actor
	BufferBytes, LoadBytes int // of the log
}

// Faults are the rates of message faults, and the list of other faults.
type Faults struct {
	Drop, Duplicate, Slow int // per mille
	Reorder               bool
	Disconnect            int // per mille of the times at which a client checks its open operations
	SyncMax               time.Duration
	Drift                 int64 // how much clocks run too fast or too slow, in ppm

	Events []Fault // ascending by At
}

// Fault is one fault at one time.
type Fault struct {
	At   time.Duration
	Kind FaultKind
	Draw uint64 // the seed of all its choices
}

// Sabotage is a fault that no group can survive.
type Sabotage uint8

const (
	SabotageDisk   Sabotage = iota + 1 // a power cut undoes synced writes
	SabotageState                      // the state machine of one node skips some commands
	SabotageRead                       // a read returns the previous value
	SabotageAnswer                     // refused commands are reported as committed, and committed ones as refused
	SabotageTwin                       // two nodes have the same replica id
)

// FaultKind is a kind of Fault.
type FaultKind uint8

const (
	FaultKill  FaultKind = iota + 1 // the process ends, but the system does not
	FaultPower                      // between two disk operations, or during a later one
	FaultPause
	FaultClock // jumps ahead, and changes its rate
	FaultIsolate
	FaultOneWay
	FaultCut
	FaultMesh // each pair of nodes is cut or restored
	FaultHeal
	FaultClog
	FaultReplay
	FaultSlowDisk
	FaultStall // one sync takes up to three seconds
	FaultWriteError
	FaultSyncError
	FaultNoSpace
	FaultChange
	FaultRepair // the operator restores the planned membership
	FaultTransfer
	FaultWipe    // the node returns with an empty disk
	FaultRot     // a stored bit flips
	FaultAmbush  // a fault strikes the next replica that becomes leader, votes or the like
	FaultCorrupt // a damaged frame ends its connection
	FaultNarrow  // a link has a low bandwidth
	FaultNap     // one actor pauses
	FaultStarve  // all turns of one actor take long, for a while
	FaultTimers  // a node's timers end early or late, for a while
	FaultReadError
	FaultMisdirect // a read, or a write of a snapshot, uses a wrong sector
	FaultLate      // answers to a replica arrive after it was replaced
	faultKinds
)

var faultNames = [...]string{"", "kill", "power", "pause", "clock", "isolate", "one-way", "cut", "mesh", "heal", "clog", "replay", "slow-disk", "stall",
	"write-error", "sync-error", "no-space", "change", "repair", "transfer", "wipe", "rot", "ambush", "corrupt", "narrow", "nap", "starve", "timers", "read-error", "misdirect", "late"}

func (k FaultKind) String() string { return faultNames[k] }

// DrawPlan draws the plan of a seed.
func DrawPlan(seed uint64) Plan {
	r := rand.New(rand.NewPCG(seed, 0x6702<<16|ofPlan))
	one := func(of ...int) int { return of[r.IntN(len(of))] }
	p := Plan{
		Seed: seed, Nodes: 1 + r.IntN(7), Groups: one(1, 1, 2, 3, 8), Clients: 1 + r.IntN(6), Pipeline: one(1, 1, 4, 16), Keys: one(1, 3, 16, 64),
		Rate: one(20, 60, 200), Padding: one(0, 0, 100, 2000), Duration: time.Duration(2+r.IntN(8)) * time.Second,
		DownMax: time.Duration(one(50, 300, 1500)) * time.Millisecond, ChunkBytes: one(64, 300, 256<<10), Scan: 100,
		SegmentBytes: int64(one(16, 64, 256)) << 10, SnapshotLog: int64(one(2, 8, 64)) << 10,
	}
	p.LogMax = 4 * p.SegmentBytes
	p.Fsync = persist.Policy(one(0, 0, 0, 1, 1, 2))
	p.Voters = min(p.Nodes, one(1, 3, 3, 3, 5))
	p.Raft = raft.Options{Lease: r.IntN(3) == 0, Window: 1 + r.IntN(3), AppendBytes: one(200, 2000, 1<<20), CacheBytes: one(1, 2000, 1<<20),
		TailBytes: one(4000, 1<<20), SnapshotBytes: one(2000, 10_000, 1<<20), DiskStall: 500 * raft.Millisecond}
	if r.IntN(3) == 0 {
		p.Raft.Whims = raft.Whims(r.IntN(8)) // not WhimStepDown, because leaders must stay in the end
	}
	p.Faults = drawFaults(r, &p)
	p.Limits = LogLimits{FlushBytes: one(0, 1, 1000, 10_000), Check: one(0, 1), BufferBytes: one(0, 1), LoadBytes: one(0, 1, 1000)}
	p.drawLimits(r)
	p.drawShipped(r)
	return p
}

// drawFaults draws the rates and the list of faults.
func drawFaults(r *rand.Rand, p *Plan) (f Faults) {
	upTo := func(most int) int {
		if r.IntN(2) == 0 {
			return 0
		}
		return r.IntN(most + 1)
	}
	f.Drop, f.Duplicate, f.Slow, f.Reorder, f.Disconnect = upTo(200), upTo(200), upTo(100), r.IntN(2) == 0, upTo(200)
	f.SyncMax = time.Duration([]int{100, 1000, 20_000}[r.IntN(3)]) * time.Microsecond
	f.Drift = int64(upTo(100_000))
	if p.Seed%2 == 0 {
		p.Raft.Lag = 5 * raft.Millisecond
	}
	if p.Raft.Lease {
		f.Drift = min(f.Drift, 4000) // so two clocks differ by less than Options.LeaseDrift
	}
	rates := [faultKinds]int{FaultKill: 3, FaultPower: 3, FaultPause: 3, FaultClock: 2, FaultIsolate: 2, FaultOneWay: 2, FaultCut: 2, FaultMesh: 1, FaultHeal: 4,
		FaultClog: 2, FaultReplay: 2, FaultSlowDisk: 2, FaultStall: 1, FaultWriteError: 1, FaultSyncError: 1, FaultNoSpace: 1, FaultChange: 6,
		FaultRepair: 6, FaultTransfer: 3, FaultWipe: 1, FaultRot: 1, FaultAmbush: 4, FaultCorrupt: 4, FaultNarrow: 2, FaultNap: 3, FaultStarve: 2, FaultTimers: 2, FaultReadError: 1, FaultMisdirect: 1, FaultLate: 2}
	for kind := FaultKill; kind < faultKinds; kind++ {
		always := kind == FaultHeal || kind == FaultRepair // these restore the world
		if !always && r.IntN(2) == 0 {
			continue
		}
		n := 1 + r.IntN(rates[kind]*int(p.Duration/time.Second))
		for range n {
			f.Events = append(f.Events, Fault{time.Duration(r.Int64N(int64(p.Duration))), kind, r.Uint64()})
		}
	}
	slices.SortStableFunc(f.Events, func(a, b Fault) int { return int(a.At - b.At) })
	return f
}

// String describes the whole plan.
func (p Plan) String() string {
	f := &p.Faults
	var b strings.Builder
	fmt.Fprintf(&b, "seed %d: %d nodes, %d groups of %d voters, %v; %d clients x %d on %d keys, %d ops/s, padding %d; segment %d, log-max %d, snapshot-log %d, fsync %d, chunk %d, down <= %v; limits of the log %+v\n",
		p.Seed, p.Nodes, p.Groups, p.Voters, p.Duration, p.Clients, p.Pipeline, p.Keys, p.Rate, p.Padding, p.SegmentBytes, p.LogMax, p.SnapshotLog, p.Fsync, p.ChunkBytes, p.DownMax, p.Limits)
	c := &p.Raft
	fmt.Fprintf(&b, "raft: lease %v, window %d, append %d, cache %d, tail %d, snapshot %d, whims %b\n", c.Lease, c.Window, c.AppendBytes, c.CacheBytes, c.TailBytes, c.SnapshotBytes, c.Whims)
	fmt.Fprintf(&b, "postponed %d, reads %d, data %d, runs %d, rounds %d, chunks %d; %+v; yield %d\n", c.PostponedMax, c.ReadsMax, c.DataMax, c.RunsMax, c.RoundsMax, c.ChunkWindow, p.Queues, p.Yield)
	fmt.Fprintf(&b, "options of a server %v, announce %v, lag %d\n", p.shipped(), c.Announce, c.Lag)
	fmt.Fprintf(&b, "messages: drop %d, double %d, slow %d per mille, reorder %v; disconnect %d; sync <= %v; drift %d ppm\n", f.Drop, f.Duplicate, f.Slow, f.Reorder, f.Disconnect, f.SyncMax, f.Drift)
	for i := range f.Events {
		e := &f.Events[i]
		fmt.Fprintf(&b, "%v@%v:%x ", e.Kind, e.At.Round(time.Millisecond), e.Draw>>48)
	}
	return b.String()
}
