package cluster

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"duva/cluster/member/clusterjoin"
	"duva/cluster/member/groups"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/persist"
	"duva/persist/datadir"
	"duva/persist/vfs"
	"duva/raft"
)

// Two servers running on copies of the same data directory would vote as the same replica. This file keeps such a clone
// out of the cluster, from both sides. A restarted node checks whether its original is still running
// (clusterjoin.CloneCheck), and each member admits only one process per node (clusterjoin.Admission).

const (
	replayTime      = 10 * time.Second      // how long the clone check waits for the log's latest topology
	cloneCheckPause = 20 * time.Millisecond // delay before the clone check asks an address again
	verdictTimeout  = 5 * time.Second       // how long the member actor waits for a pending verdict

	maxUnconfirmedBytes = 4 << 20 // unconfirmedRecords ignores entries beyond this total size
)

// cloneCheck is the state of a restarted node until it has verified that it is not a clone.
type cloneCheck struct {
	*clusterjoin.CloneCheck // nil until beginCloneCheck starts the check

	begins time.Duration // when the check starts even if the log is still being applied
	passed func()        // continues after the present round of questions
}

// beginCloneCheck starts the clone check once this node has learned the members from its log, or after replayTime.
func (a *memberActor) beginCloneCheck() {
	q, v := a.cloneCheck, &a.groups.Report(groups.Meta).View
	replays := v.Role != raft.Halted && (v.Installing || v.Applied < v.Commit)
	if q.CloneCheck != nil || replays && a.now() < q.begins {
		return
	}
	self := clusterjoin.Process(a.m.Self())
	a.join.record = readJoinRecord(a.m.ports.Disk, self.Repl)
	stored := a.quarantine().Active()
	quarantine, doubtful := clusterjoin.Restart{
		Self: self, Members: a.topo.Members, Join: a.joinAddresses(), Record: a.join.record,
	}.Quarantine()
	*a.quarantine() = clusterjoin.Quarantine{}
	pass := func() {
		a.cloneCheck = nil
		if stored || a.quarantine().Active() {
			a.settleQuarantine()
		}
		a.m.admission.use(func(g *admission) { g.closed = false })
		a.publish()
	}
	switch {
	case !quarantine.Active():
		a.askForClones(q, pass)
	case doubtful:
		a.askForClones(q, func() { a.checkAnnounced(q, quarantine, pass) })
	default:
		a.checkMoved(q, quarantine, pass)
	}
}

// checkMoved runs the clone check of a node that starts in a quarantine. If a member vouches for the node, the other
// members are asked too.
func (a *memberActor) checkMoved(q *cloneCheck, quarantine clusterjoin.Quarantine, pass func()) {
	*a.quarantine() = quarantine
	a.askForClones(q, func() {
		if a.quarantine().Active() {
			pass()
		} else {
			a.askForClones(q, pass)
		}
	})
}

// checkAnnounced continues the clone check of a node that has asked its own, unchanged address. If that leads elsewhere
// while join leads here, the node is probably a copy that announces the address of its original.
func (a *memberActor) checkAnnounced(q *cloneCheck, quarantine clusterjoin.Quarantine, pass func()) {
	if q.FoundSelf() {
		pass()
		return
	}
	*a.quarantine() = quarantine
	a.askForClones(q, func() {
		if !q.FoundSelf() {
			a.endQuarantine()
		}
		pass()
	})
}

// askForClones begins a round of the clone check, and calls passed if nobody objects.
func (a *memberActor) askForClones(q *cloneCheck, passed func()) {
	self := clusterjoin.Process(a.m.Self())
	var recorded uint64
	if m := a.topo.Member(self.Node); m != nil {
		recorded = m.Life
	}
	var addresses []string
	if quarantine := a.quarantine(); quarantine.Active() {
		q.CloneCheck, addresses = clusterjoin.NewQuarantinedCheck(self, recorded, *quarantine, a.joinAddresses())
	} else {
		q.CloneCheck, addresses = clusterjoin.NewCloneCheck(self, recorded, listOf(a.addresses()), a.joinAddresses())
	}
	q.passed = passed
	a.continueCloneCheck(q, addresses)
}

// continueCloneCheck acts on the check's verdict, or queries the given addresses if there is no verdict yet.
func (a *memberActor) continueCloneCheck(q *cloneCheck, addresses []string) {
	switch verdict := q.Verdict(); {
	case a.cloneCheck != q: // the check is over, possibly because of CLUSTER RESET
	case verdict.Accepts():
		q.passed()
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

// admission guards a clusterjoin.Admission with a mutex. The member actor shares it with the connection goroutines,
// which cannot wait for the actor's turn.
type admission struct {
	mu sync.Mutex
	clusterjoin.Admission
	closed bool // true during the clone check

	refused sync.Once // makes Replaced stop this process only once
}

// use calls f with the lock held. f must not call into the links, because they call Admit while holding their own lock.
func (g *admission) use(f func(*admission)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f(g)
}

// unconfirmedRecords returns the members in those join entries of the meta group that are not known to be committed.
func unconfirmedRecords(log *persist.Log) (records []topology.Member) {
	state := log.State(persist.Group(groups.Meta))
	if state == nil {
		return nil
	}
	// Ignore errors. The replica reads the same entries and reports them.
	entries, _, _ := log.Load(state.Group, max(state.Hard.Commit, state.Floor.Index), maxUnconfirmedBytes)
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

// Admit implements peer.Handler.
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

// probe runs a probe that the admission policy asked for. It does nothing if p is nil.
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

// judge returns the admission verdict for a process that has sent a question or an answer. Processes from other
// clusters are always accepted.
func (m *Member) judge(who *peer.Identity) (verdict clusterjoin.Verdict) {
	self, proc := m.self.Load(), clusterjoin.Process(*who)
	if who.Repl != self.Repl || who.Repl == (clusterjoin.Cluster{}) || who.Node == self.Node && who.Salt == self.Salt {
		return clusterjoin.Verdict{}
	}
	if !m.linked.Load() {
		return clusterjoin.Verdict{Pending: true}
	}
	var admitted bool
	m.admission.use(func(g *admission) { admitted = g.Admitted(proc) })
	if admitted { // fast path that avoids listing the connections
		return clusterjoin.Verdict{}
	}
	incoming := func(c peer.Connection) bool { return c.Node == who.Node && !c.To }
	connected := who.Node == self.Node || slices.ContainsFunc(m.links.Connections(), incoming)
	var probe *clusterjoin.Probe
	m.admission.use(func(g *admission) { verdict, probe = g.Judge(proc, connected, m.sys.Elapsed()) })
	m.probe(probe)
	return verdict
}

// whenJudged passes the verdict for a process to the callback once it is no longer pending, or after verdictTimeout.
// The verdict stays pending at least until this node has applied the meta group's log up to index.
func (a *memberActor) whenJudged(who peer.Identity, index raft.Index, then func(clusterjoin.Verdict)) {
	verdict := clusterjoin.Verdict{Pending: true}
	a.when(func() bool {
		if a.groups.Report(groups.Meta).View.Applied >= index {
			verdict = a.m.judge(&who)
		}
		return !verdict.Pending
	}, a.now()+verdictTimeout, func() { then(verdict) })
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

// markCopy marks the data directory as a copy, so that the server will refuse to start from it again. The marker
// contains the node ID, so it does not apply to a new log in the same directory.
func (m *Member) markCopy() {
	err := vfs.WriteFile(m.ports.Disk, datadir.Copied, []byte(idText(m.Self().Node)))
	if err != nil {
		m.log.Error("cannot mark the data directory as a copy: do not start it while the original node is down",
			"error", err)
	}
}

// refuseCopy returns an error if markCopy has marked the log on disk as a copy.
func refuseCopy(disk vfs.Disk) error {
	marked, err := vfs.ReadFile(disk, datadir.Copied, 1<<10)
	if err != nil {
		return nil // leave the decision to the clone check
	}
	owner, err := persist.Owner(disk)
	if err != nil || string(marked) != idText(owner.Node) {
		return nil
	}
	return fmt.Errorf("this data directory is a copy: an earlier startup found node %s already running. %s. "+
		"If the original is permanently gone and this server must replace it, delete the file %s",
		marked, clusterjoin.CopyAdvice, datadir.Copied)
}
