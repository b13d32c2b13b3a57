package replicatest

import (
	"errors"
	"fmt"
	"log/slog"
	"time"

	"duva/actor"
	"duva/actor/sim"
	"duva/cluster/replica"
	"duva/persist"
	"duva/persist/vfs"
	"duva/raft"
)

// node is a simulated process with its disk.
type node struct {
	w      *World
	i      int
	id     raft.NodeID // belongs to the disk: a node with a new disk has a new id
	wiped  int         // how often the node got an empty disk
	sim    *sim.Node
	disk   *vfs.Sim
	log    *persist.Log // of the present life, or of the last one while the node is down
	host   *replica.Host
	up     bool
	absent bool // the node does not start again by itself
	lives  uint64
	kernel byte // the boot id, which changes with each power cut

	states []*register     // by group
	ghosts []*replicaGhost // by group
	guard  diskGhost
	queues replica.Queues // after the last drain

	flushes flushesGhost

	dying string     // why the process must end after the present step; "": it does not
	power bool       // the power fails, not only the process
	old   *vfs.Image // for SabotageDisk: the disk after the last power cut

	clock    clock
	weather  weather
	hindered hindrance
	yields   int // turns that are suspended while other actors run
}

// clock is a node's monotonic clock. It may run at a wrong rate, but never backwards.
type clock struct {
	since time.Duration // the world's time when the rate changed
	shown time.Duration // the clock's time at that moment
	ppm   int64         // how much faster the clock runs than the world's time
}

func (c *clock) at(now time.Duration) time.Duration {
	d := now - c.since
	return c.shown + d + d/1_000_000*time.Duration(c.ppm) + d%1_000_000*time.Duration(c.ppm)/1_000_000
}

// set changes the rate, and moves the clock ahead by jump.
func (c *clock) set(now, jump time.Duration, ppm int64) {
	c.shown, c.since, c.ppm = c.at(now)+jump, now, ppm
}

// boot returns the id of the running kernel.
func (n *node) boot() [16]byte { return [16]byte{n.kernel, 1} }

// originOf returns the replica with which the node begins a group, or false if the group has none here.
func (n *node) originOf(g raft.Group) (raft.Point, bool) {
	p := &n.w.Plan
	var ids []raft.NodeID
	self := raft.ReplicaID(0)
	for k := range p.Voters {
		at := (k + int(g)) % p.Nodes
		ids = append(ids, raft.NodeID{byte(at + 1)})
		if at == n.i || k == 0 && (p.Sabotage == SabotageTwin || p.Sabotage == SabotageReuse) && n.i == p.Nodes-1 {
			self = raft.ReplicaID(k + 1)
		}
	}
	return raft.Origin(self, ids...), self != 0 && n.wiped == 0
}

// start begins a life of the node's process.
func (n *node) start() {
	w := n.w
	n.lives++
	if n.lives > 1 {
		n.sim.Restart()
	}
	n.up, n.dying, n.power = true, "", false
	p := &w.Plan
	opt := replica.Options{
		Raft: p.raftSettings(), ChunkBytes: p.ChunkBytes, Limits: p.Queues, Origin: n.originOf,
		LogLimits: replica.LogLimits{FlushBytes: p.Limits.FlushBytes, Check: uint64(p.Limits.Check)},
	}
	for g := range p.Groups {
		opt.Groups = append(opt.Groups, raft.Group(g))
	}
	opt.Ports = replica.Ports{
		Disk: n.disk, Log: slog.New(slog.DiscardHandler), Clock: func() time.Duration { n.yield(); return n.clock.at(w.now()) },
		Send: func(to raft.NodeID, m *raft.Message) {
			n.yield()
			w.net.send(n, to, copyOf(m))
		},
		Done:  n.done,
		Stop:  func(err error) { n.kill("disk: "+err.Error(), false) },
		Watch: n,

		FollowerLeases: func() bool { return w.Plan.Raft.Lease },
	}
	opt.Ports.State = func(g raft.Group) replica.StateMachine {
		s := &register{n: n, g: g, values: map[uint16]int64{}, results: map[uint64]int64{}, before: map[uint16]int64{}}
		s.ref = actor.Spawn(n.sim.System(), fmt.Sprint("state ", g), registerMailbox, actor.Receiver[func()](s))
		n.states[g] = s
		return s
	}
	ofLog := persist.Options{
		New: persist.Identity{Repl: replID, Node: n.id, Shards: p.Groups}, Boot: n.boot(),
		SegmentBytes: p.SegmentBytes, MaxBytes: p.logMax(), SnapshotBytes: p.SnapshotLog,
		BufferBytes: p.Limits.BufferBytes, LoadBytes: int64(p.Limits.LoadBytes), Fsync: p.fsync(), Seed: p.Seed<<8 ^ uint64(n.i)<<4 ^ n.lives,
		Packs: func() bool { return n.lives > p.Seed%3 }, // so logs have segments of both kinds
	}
	n.addShipped(&opt, &ofLog)
	log, report, err := replica.Open(n.disk, ofLog)
	if err == nil {
		n.host, err = replica.New(n.sim.System(), log, opt)
	}
	n.say("starts life %d: %v", n.lives, err)
	if err != nil {
		if n.dying == "" { // a disk fault, not a crash during the start
			n.kill("start: "+err.Error(), false)
		}
		n.end()
		if damage := (*persist.Damage)(nil); errors.As(err, &damage) && n.weather.rotten {
			n.wipe() // an operator would do the same, because the damage may have hit anything
		}
		return
	}
	if len(report.Damages) > 0 {
		w.sometimes("damage found")
		n.say("damage: %v", report.Damages[0])
		if !n.weather.rotten {
			w.Failf("n%d: raft:I24: damage on a disk without fault: %v", n.i, report.Damages[0])
		}
	}
	if report.TailDamaged {
		w.sometimes("end of the log damaged")
		n.say("damage at the end of the log: %v", report.Torn)
	}
	if report.Torn != nil {
		w.sometimes("torn flush")
	}
}

var replID = [20]byte{'t', 'o', 'y'}

// kill makes the process end after the present step.
func (n *node) kill(why string, power bool) {
	if n.up && n.dying == "" {
		n.dying, n.power = why, power
	}
}

// end ends a life. After a power cut the simulated disk chooses which unsynced bytes survive.
func (n *node) end() {
	w := n.w
	n.say("ends: %s", n.dying)
	n.checkLag()
	n.sim.Crash()
	if n.power && (w.dark || w.canForget(n)) {
		n.forgets()
		n.kernel++
		n.disk.PowerCut()
		if n.w.Plan.Sabotage == SabotageDisk && n.old != nil {
			n.disk = vfs.NewSim(n.old, n.disk.Faults, vfs.Seeded(n.w.Plan.Seed))
			n.disk.Watch = n.weather.operation
		}
		n.old = n.disk.Durable()
		w.sometimes("power cut")
	} else {
		n.disk.Kill()
		w.sometimes("killed")
	}
	n.up, n.dying, n.host = false, "", nil
	for _, op := range w.sortedOps() {
		if op.node == n {
			w.lost(op)
		}
	}
	again := 10*time.Millisecond + time.Duration(w.faults.Int64N(int64(w.Plan.DownMax)))
	w.sim.After(again, func() {
		if !n.up && n.dying == "" && !n.absent {
			n.start()
		}
	})
}

// mayLose records the contents of the node's disk before a loss, because other nodes have counted these copies.
func (n *node) mayLose() {
	for g, ghost := range n.w.ghosts {
		if st := n.log.State(persist.Group(g)); st != nil && st.Replica != 0 {
			ghost.lost[raft.ReplicaID(st.Replica)] = *st
		}
	}
}

// diskFails prepares the world for the damage or loss of the node's disk. No write tears from then on, because its
// remains may look like damage, and a group does not survive two damaged disks.
func (n *node) diskFails() {
	n.mayLose()
	for _, o := range n.w.nodes {
		o.disk.Faults.Clean = true
	}
}

// wipe gives the node an empty disk, and therefore a new id.
func (n *node) wipe() {
	n.diskFails()
	n.wiped++
	n.id = raft.NodeID{byte(n.i + 1), byte(n.wiped)}
	n.disk = vfs.NewSim(nil, n.disk.Faults, vfs.Seeded(n.w.Plan.Seed^uint64(n.i+1)<<32^uint64(n.wiped)<<40))
	n.weather.init(n)
	n.flushes = flushesGhost{}
	for g := range n.ghosts {
		n.ghosts[g] = newReplicaGhost(n, raft.Group(g))
	}
	if n.w.rotted == n {
		n.w.rotted = nil
	}
	n.w.sometimes("empty disk")
}

// say adds a line to the timeline.
func (n *node) say(format string, args ...any) {
	if n.w.timeline.on {
		n.w.timeline.add(n.w.now(), n.i, fmt.Sprintf(format, args...))
	}
}

// register returns the state machine of a group, or nil while the node is down.
func (n *node) register(g raft.Group) *register {
	if !n.up {
		return nil
	}
	return n.states[g]
}

// view returns the last view of the group's machine, or a zero View while the node is down.
func (n *node) view(g raft.Group) raft.View {
	if !n.up {
		return raft.View{}
	}
	return n.ghosts[g].view
}
