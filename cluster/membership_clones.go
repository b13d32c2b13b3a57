package cluster

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"duva/cluster/internal/clusterjoin"
	"duva/cluster/internal/memberstate/groups"
	"duva/cluster/internal/storage/datadir"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/persist"
	"duva/persist/vfs"
	"duva/raft"
)

// Two servers on copies of one data directory would vote as the same replica. This file keeps such a copy out of the
// cluster, from both sides: a restarted node looks for its original (clusterjoin.CloneCheck), and each member admits
// only one process of any other node (clusterjoin.Admission).

const (
	replayTime      = 10 * time.Second      // after which a clone check begins without the latest topology of the log
	cloneCheckPause = 20 * time.Millisecond // before a further question of a clone check
	verdictTime     = 5 * time.Second       // the longest wait of the member actor for a pending verdict

	unconfirmedBytes = 4 << 20 // of the entries that unconfirmedRecords reads; it ignores further ones
)

// cloneCheck is the state of a restarted node until it knows that it is no copy.
type cloneCheck struct {
	*clusterjoin.CloneCheck // nil until the replica of the meta group has applied its log

	begins time.Duration // at the latest
}

// beginCloneCheck begins the clone check as soon as this node knows the members that its log has.
func (a *memberActor) beginCloneCheck() {
	q, v := a.cloneCheck, &a.groups.Report(groups.Meta).View
	replays := v.Role != raft.Halted && (v.Installing || v.Applied < v.Commit)
	if q.CloneCheck != nil || replays && a.now() < q.begins {
		return
	}
	var addresses []string
	self := clusterjoin.Process(a.m.Self())
	var recorded uint64
	if m := a.topo.Member(self.Node); m != nil {
		recorded = m.Life
	}
	q.CloneCheck, addresses = clusterjoin.NewCloneCheck(self, recorded, listOf(a.addresses()), a.joinAddresses())
	a.continueCloneCheck(q, addresses)
}

// continueCloneCheck acts on the verdict, or asks some addresses while there is none.
func (a *memberActor) continueCloneCheck(q *cloneCheck, addresses []string) {
	switch verdict := q.Verdict(); {
	case a.cloneCheck != q: // it has ended, perhaps by CLUSTER RESET
	case verdict.Accepts():
		a.cloneCheck = nil
		a.m.admission.use(func(g *admission) { g.closed = false })
		a.publish()
	case verdict.Refusal != "":
		a.m.Replaced(verdict.Refusal)
	default:
		for _, address := range addresses {
			a.askWho(address, func(c *clusterjoin.Contact) {
				if !q.Answered(c) {
					a.continueCloneCheck(q, nil)
					return
				}
				a.later(cloneCheckPause, func(a *memberActor) { a.continueCloneCheck(q, []string{address}) })
			})
		}
	}
}

// admission shares a clusterjoin.Admission between the member actor and the goroutines of connections, which cannot wait
// for a turn.
type admission struct {
	mu sync.Mutex
	clusterjoin.Admission
	closed bool // during the clone check

	refused sync.Once // this process has been told to stop
}

// use calls f with the lock held. f must not call the links, which call Admit with their own lock.
func (g *admission) use(f func(*admission)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f(g)
}

// unconfirmedRecords returns the members in those entries of the meta group whose commit a log has not stored.
func unconfirmedRecords(log *persist.Log) (records []topology.Member) {
	state := log.State(persist.Group(groups.Meta))
	if state == nil {
		return nil
	}
	// The replica reads the same entries, and reports their errors.
	entries, _, _ := log.Load(state.Group, max(state.Hard.Commit, state.Floor.Index), unconfirmedBytes)
	for _, e := range entries {
		if e.Kind != persist.Command {
			continue
		}
		if change, err := topology.ParseEntry(e.Data); err == nil && change.Kind == topology.JoinEntry {
			records = append(records, change.Node)
		}
	}
	return records
}

// peerHandler is the peer.Handler of a Member.
type peerHandler struct{ *Member }

// Admit returns the reason why the links must close a new connection of a node of this cluster, or nil. connected
// reports whether that node has an open connection to this one already.
func (h peerHandler) Admit(who peer.Identity, connected bool) *peer.Refusal {
	if self := h.Self(); who.Node == self.Node && who.Salt == self.Salt {
		return nil
	}
	verdict := clusterjoin.Verdict{Pending: true}
	var probe *clusterjoin.Probe
	h.admission.use(func(g *admission) {
		if !g.closed {
			verdict, probe = g.Admit(clusterjoin.Process(who), connected, h.sys.Elapsed())
		}
	})
	h.probe(probe)
	switch {
	case verdict.Pending:
		return &peer.Refusal{Reason: peer.Busy, Text: "the dialled node first checks that neither node is a copy"}
	case verdict.Refusal != "":
		return &peer.Refusal{Reason: peer.Outdated, Text: verdict.Refusal}
	}
	return nil
}

// probe carries out a probe of the admission, unless it is nil.
func (m *Member) probe(p *clusterjoin.Probe) {
	if p == nil {
		return
	}
	m.certainly(answered{func(a *memberActor) {
		a.askWho(p.Address, func(c *clusterjoin.Contact) {
			var copied bool
			m.admission.use(func(g *admission) { copied = g.Probed(p, c.From, a.now()) })
			if copied {
				a.log.Warn("rejected a process that is running on a copy of a live node's data directory",
					"node", idText(c.From.Node), "original", c.From.Client, "copy", p.Claimant().Client)
			}
		})
	}})
}

// judge returns the verdict on a process that has asked or answered. It accepts those of other clusters.
func (m *Member) judge(who *peer.Identity) (verdict clusterjoin.Verdict) {
	self, proc := m.self.Load(), clusterjoin.Process(*who)
	if who.Repl != self.Repl || who.Repl == (clusterjoin.Cluster{}) || who.Node == self.Node && who.Salt == self.Salt {
		return clusterjoin.Verdict{}
	}
	if !m.linked.Load() {
		return clusterjoin.Verdict{Pending: true}
	}
	var holds bool
	m.admission.use(func(g *admission) { holds = g.Admitted(proc) })
	if holds { // the usual case, which needs no list of connections
		return clusterjoin.Verdict{}
	}
	incoming := func(c peer.Connection) bool { return c.Node == who.Node && !c.To }
	connected := who.Node == self.Node || slices.ContainsFunc(m.links.Connections(), incoming)
	var probe *clusterjoin.Probe
	m.admission.use(func(g *admission) { verdict, probe = g.Judge(proc, connected, m.sys.Elapsed()) })
	m.probe(probe)
	return verdict
}

// whenJudged calls then with the verdict on a process as soon as it is no longer pending, or after verdictTime. It is
// pending until this node has applied the log of the meta group up to an index.
func (a *memberActor) whenJudged(who peer.Identity, index raft.Index, then func(clusterjoin.Verdict)) {
	verdict := clusterjoin.Verdict{Pending: true}
	a.when(func() bool {
		if a.groups.Report(groups.Meta).View.Applied >= index {
			verdict = a.m.judge(&who)
		}
		return !verdict.Pending
	}, a.now()+verdictTime, func() { then(verdict) })
}

// Replaced implements peer.Handler.
func (m *Member) Replaced(why string) {
	m.admission.refused.Do(func() {
		if clusterjoin.ProvesCopy(why) {
			m.markCopy()
		}
		m.ports.Stop(fmt.Errorf("this node must stop: %s", why))
	})
}

// markCopy keeps the log from starting again. The file has the id of the node, so a new log ignores it.
func (m *Member) markCopy() {
	err := vfs.WriteFile(m.ports.Disk, datadir.Copied, []byte(idText(m.Self().Node)))
	if err != nil {
		m.log.Error("cannot mark the data directory as a copy: do not start it while the original node is down",
			"error", err)
	}
}

// refuseCopy returns an error if markCopy has marked the log on a disk.
func refuseCopy(disk vfs.Disk) error {
	marked, err := vfs.ReadFile(disk, datadir.Copied, 1<<10)
	if err != nil {
		return nil // the clone check decides again
	}
	owner, err := persist.Owner(disk)
	if err != nil || string(marked) != idText(owner.Node) {
		return nil
	}
	return fmt.Errorf("this data directory is a copy: an earlier startup found node %s already running. %s. "+
		"If the original is permanently gone and this server must replace it, delete the file %s",
		marked, clusterjoin.CopyAdvice, datadir.Copied)
}
