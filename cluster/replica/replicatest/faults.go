package replicatest

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"duva/persist"
	"duva/persist/vfs"
	"duva/raft"
)

// weather holds the present faults and the speed of a node's disk.
type weather struct {
	n      *node
	rand   *rand.Rand
	rotten bool // stored bytes were changed

	// unnamed is true after a directory's sync has failed. A power cut may then undo the name of the superblock, and
	// the replicas start with a doubt of kind Tail.
	unnamed bool

	syncMax time.Duration
	stall   time.Duration       // of the next sync
	crashIn int                 // operations until the power fails; 0: never
	fail    map[string]vfs.Kind // by operation: the fault of the next one that may have it
	full    bool
}

// init starts to observe the node's disk.
func (d *weather) init(n *node) {
	*d = weather{n: n, rand: n.w.stream(ofDisk + uint64(n.i)), syncMax: n.w.Plan.Faults.SyncMax, fail: map[string]vfs.Kind{}}
	n.disk.Watch = d.operation
}

// calm ends all faults of the disk.
func (d *weather) calm() {
	d.syncMax, d.stall, d.crashIn, d.full = 100*time.Microsecond, 0, 0, false
	clear(d.fail)
}

// operation chooses the faults of one disk operation. The disk calls it before each operation.
func (d *weather) operation(op int, what, name string) {
	n := d.n
	n.yield()
	faults := &n.disk.Faults
	faults.Points = faults.Points[:0]
	if what == "sync" || what == "syncdir" {
		took := 50*time.Microsecond + time.Duration(d.rand.Int64N(int64(d.syncMax))) + d.stall
		n.w.sim.Spend(took)
		n.flushes.held += took
		if strings.HasPrefix(name, "log/") {
			n.flushes.syncEnd = max(n.flushes.syncEnd, n.w.now()+took)
		}
		d.stall = 0
	}
	if kind, ok := d.fail[what]; ok && d.may(kind, what, name) {
		delete(d.fail, what)
		d.unnamed = d.unnamed || what == "syncdir"
		faults.Points = append(faults.Points, vfs.Point{Op: op, Kind: kind})
		n.say("disk: %s %s meets fault %d", what, name, kind)
		n.w.sometimes("disk error")
		if kind == vfs.IOError {
			n.w.sometimes("disk error: " + what)
		}
	}
	if d.full && (what == "allocate" || what == "create") {
		faults.Points = append(faults.Points, vfs.Point{Op: op, Kind: vfs.NoSpace})
		n.w.sometimes("disk full")
	}
	if d.crashIn > 0 {
		d.crashIn--
		if d.crashIn == 0 {
			faults.Points = append(faults.Points[:0], vfs.Point{Op: op, Kind: vfs.Crash})
			n.kill(fmt.Sprintf("power cut in %s %s", what, name), true)
			n.w.sometimes("power cut in the middle of an operation")
		}
	}
}

func (d *weather) sample() bool {
	return d.n.w.Plan.Scan > 0 && !d.rotten && !d.unnamed && d.n.w.Plan.Fsync == persist.FsyncAlways && d.rand.IntN(d.n.w.Plan.Scan) == 0
}

// compareScan checks raft:I28: a scan of the durable bytes finds the state that the log has in memory.
func (n *node) compareScan(log *persist.Log) {
	image := n.disk.Durable()
	p := &n.w.Plan
	other, _, err := persist.Open(vfs.NewSim(image, vfs.Faults{}, vfs.Mildest), persist.Options{Boot: n.boot(), SegmentBytes: p.SegmentBytes,
		MaxBytes: p.LogMax, SnapshotBytes: p.SnapshotLog, Seed: 1, Chain: func(before, index, term uint64, kind persist.EntryKind, sum uint32) uint64 {
			return raft.NextChain(before, &raft.Entry{Index: raft.Index(index), Term: raft.Term(term), Kind: raft.EntryKind(kind), Sum: sum})
		}})
	if err != nil {
		n.w.Failf("n%d: raft:I28: a scan of its disk: %v", n.i, err)
		return
	}
	for g := range p.Groups {
		a, b := log.State(persist.Group(g)), other.State(persist.Group(g))
		if show := fmt.Sprint; showState(a) != showState(b) {
			n.w.Failf("n%d group %d: raft:I28: the log has %s in memory, but a scan finds %s", n.i, g, show(showState(a)), showState(b))
		}
	}
	n.w.sometimes("scan compared")
}

func showState(s *persist.State) string {
	if s == nil {
		return "nothing"
	}
	snap := uint64(0)
	if s.Snap != nil {
		snap = s.Snap.Index
	}
	return fmt.Sprintf("replica %x (%x), floor %d/%d %x, %+v, last term %d, snap %d, doubt %v, runs %v, %d configs", s.Replica, s.Tombstone, s.Floor.Index, s.Floor.Term, s.Floor.Chain, s.Hard, s.LastTerm, snap, s.Doubt, s.Runs, len(s.Configs))
}

// strike carries out a fault. All its choices follow from Fault.Draw.
func (w *World) strike(f Fault) {
	r := rand.New(rand.NewPCG(f.Draw, 1))
	g := raft.Group(r.IntN(w.Plan.Groups))
	n := w.nodes[r.IntN(len(w.nodes))]
	if l := w.leader(g); l != nil && r.IntN(2) == 0 {
		n = l // half of all faults strike a leader
	}
	m := w.nodes[r.IntN(len(w.nodes))]
	d := time.Duration(r.Int64N(int64(time.Second)))
	if w.timeline.on {
		w.timeline.add(w.now(), -1, fmt.Sprintf("---- %v of n%d (n%d, group %d)", f.Kind, n.i, m.i, g))
	}
	w.labels["fault: "+f.Kind.String()]++
	switch f.Kind {
	case FaultKill:
		n.kill("killed", false)
		n.endNow()
	case FaultPower:
		if r.IntN(3) > 0 {
			n.weather.crashIn = 1 + r.IntN(12)
			return
		}
		n.kill("power cut", true)
		n.endNow()
	case FaultPause:
		if n.up {
			n.pause(d)
			n.say("pauses for %v", d)
		}
	case FaultClock:
		jump := time.Duration(0)
		if r.IntN(2) == 0 && !w.Plan.Raft.Lease { // leases allow clocks to drift, but not to jump
			jump = d
		}
		n.clock.set(w.now(), jump, r.Int64N(2*w.Plan.Faults.Drift+1)-w.Plan.Faults.Drift)
	case FaultSlowDisk:
		n.weather.syncMax = time.Duration(1+r.IntN(100)) * time.Millisecond
	case FaultStall:
		n.weather.stall = d * 3
	case FaultWriteError:
		n.weather.fail["write"] = vfs.IOError
	case FaultSyncError:
		n.weather.fail[[]string{"sync", "syncdir"}[r.IntN(2)]] = vfs.IOError
	case FaultReadError:
		n.weather.fail["read"] = vfs.IOError
	case FaultMisdirect:
		n.weather.fail[[]string{"read", "write"}[r.IntN(2)]] = vfs.Misdirect
	case FaultNoSpace:
		n.weather.full = true
		w.sim.After(d, func() { n.weather.full = false })
	case FaultChange, FaultRepair, FaultTransfer:
		w.operate(f.Kind, g, r)
	case FaultWipe:
		if w.canLose(n) {
			n.kill("its disk is lost", false)
			n.endNow()
			n.wipe()
		}
	case FaultRot:
		if w.canLose(n) {
			n.rot(r)
		}
	case FaultNap, FaultStarve, FaultTimers:
		n.hinder(f.Kind, actorOf{g, r.IntN(3) == 0}, d, r)
	case FaultLate:
		n.late(g, "", r)
	case FaultAmbush:
		w.ambush = append(w.ambush, ambush{moment(r.IntN(int(moments))), r.Uint64()})
	default:
		w.strikeNetwork(f.Kind, n.i, m.i, d, r)
	}
}

func (w *World) strikeNetwork(kind FaultKind, a, b int, d time.Duration, r *rand.Rand) {
	switch kind {
	case FaultIsolate:
		w.net.isolate(a)
	case FaultOneWay:
		w.net.cut[link{a, b}] = true
	case FaultCut:
		w.net.both(a, b, true)
	case FaultMesh:
		for i := range w.nodes {
			for j := range i {
				w.net.both(i, j, r.IntN(3) == 0)
			}
		}
	case FaultHeal:
		w.net.heal()
	case FaultClog:
		l := link{a, b}
		if _, ok := w.net.clog[l]; !ok {
			w.net.clog[l] = nil
			w.sim.After(d, func() { w.net.unclog(l) })
		}
	case FaultReplay:
		w.net.replay()
	case FaultCorrupt:
		w.net.corrupt(a, b, d/10)
	case FaultNarrow:
		w.net.squeeze(link{a, b}, r)
	}
}

// endNow ends a life that was killed outside of the node's own turns.
func (n *node) endNow() {
	if n.dying != "" {
		n.end()
	}
}

// rot flips a bit of a file, and restarts the process in half of the cases. The groups notice the damage when they read
// the file. Every other flip hits the end of the log, where damage resembles a torn write.
func (n *node) rot(r *rand.Rand) {
	image := n.disk.Seen()
	names := image.Names()
	name := names[r.IntN(len(names))]
	atEnd := r.IntN(2) == 0
	if atEnd {
		name = newestSegment(image)
	}
	b, _ := image.Bytes(name)
	written := len(bytes.TrimRight(b, "\x00"))
	if written == 0 {
		return
	}
	at := r.IntN(written)
	if atEnd { // the records of a small flush fill only the beginning of its block
		at = (written-1)&^(block-1) + at%256
	}
	n.diskFails()
	n.weather.rotten, n.w.rotted = true, n
	n.disk.Flip(name, at, 1<<r.IntN(8))
	n.say("a bit of %s has flipped", name)
	n.w.sometimes("bit flipped")
	if r.IntN(2) == 0 {
		n.kill("killed", false)
		n.endNow()
	}
}

// block is the unit in which the log writes. The header of a segment takes one block.
const block = 4096

// newestSegment returns the name of the last segment that contains a flush.
func newestSegment(image *vfs.Image) (newest string) {
	for _, name := range image.Names() {
		b, _ := image.Bytes(name)
		later := cmp.Or(cmp.Compare(len(name), len(newest)), cmp.Compare(name, newest)) > 0
		if strings.HasPrefix(name, "log/") && later && len(bytes.TrimRight(b, "\x00")) > block {
			newest = name
		}
	}
	return newest
}

// canLose reports whether all groups can do without the contents of a node's disk. This is so if all nodes run, no
// other disk has lost anything, and each group has a leader, three sound voters at least and no membership change under
// way.
func (w *World) canLose(n *node) bool {
	for _, op := range w.ops {
		if op.of == raft.OfChange { // the leader may not have received it yet
			return false
		}
	}
	for _, o := range w.nodes {
		if !o.up {
			return false
		}
	}
	if w.rotted != nil && w.rotted != n {
		return false
	}
	for g := range w.ghosts {
		l := w.leader(raft.Group(g))
		if l == nil {
			return false
		}
		v, c := l.view(raft.Group(g)), l.ghosts[g].m.Configuration()
		for _, m := range c.Members {
			if !w.sound(raft.Group(g), m) {
				return false
			}
		}
		if votersOf(c) < 3 || v.Version != v.Committed || !v.Settled {
			return false
		}
	}
	return true
}
