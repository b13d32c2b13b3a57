package clusterjoin

import (
	"maps"
	"slices"
	"time"

	"duva/cluster/topology"
	"duva/raft"
)

const (
	// PauseTimeout is how long a process stays admitted while it is connected but unresponsive, as when it is paused.
	// Without a limit, a proxy that keeps a dead connection open would lock out a moved node forever.
	PauseTimeout = 30 * time.Second

	probeTTL   = 3 * time.Second        // how long a probe may admit a process; a refused node redials every second
	probePause = 100 * time.Millisecond // the delay between probes for one claim
	maxClaims  = 4                      // per node; another claim evicts the oldest, which starts over
	maxNodes   = 1024                   // at this limit, the records of non-members are dropped
)

// Admission prevents two processes from acting as the same member. A server started on a copy of a data directory has
// the original's node ID and Raft state. Both would vote and acknowledge entries as one replica, so a group could elect
// two leaders or lose acknowledged writes.
//
// Each member therefore admits only one process for each other node:
//
//   - The record in the topology is checked first, because it survives restarts; see isLeftBehind.
//   - A process is refused if its life (incarnation number) is no higher than the admitted process's; see Outdates.
//   - A new process at the same address as the earlier one is admitted immediately, if the earlier one is no longer
//     connected or the topology already records the new one.
//   - Otherwise the new process waits while the member probes the earlier address. It is admitted if the earlier
//     process is gone, and refused if the process recorded in the topology answers. If some other process of that node
//     answers, this member may have missed a move, so it waits until the topology records one of the two.
//
// The zero value is ready to use. CloneCheck is the counterpart that runs in the new process.
type Admission struct {
	members []topology.Member
	nodes   map[raft.NodeID]*knownNode

	expected      []topology.Member // see Expect
	expectedUntil time.Duration
}

// knownNode tracks the processes of one node.
type knownNode struct {
	admitted *Process // the process admitted last; nil if none
	claims   []*claim
}

// claim is a process's attempt to be admitted in place of another process of the same node.
type claim struct {
	proc        Process
	predecessor Process // the process to be replaced, as far as it is known
	since       time.Duration

	probing  bool
	probed   time.Duration // when the last probe finished
	evidence evidence
	original Process // the process that answered, if evidence is alive
}

// evidence is the result of a probe.
type evidence uint8

const (
	unknown  evidence = iota
	silent            // nobody answered
	departed          // the claimant or another node answered, so the old process has left the address
	alive             // another process of the same node answered
)

// Probe is an instruction to ask which process is running at an address.
type Probe struct {
	Address string
	claim   *claim
}

// Claimant returns the process whose verdict depends on the probe.
func (p *Probe) Claimant() Process { return p.claim.proc }

// Record sets the topology's members. The slice must not be modified afterwards.
func (a *Admission) Record(members []topology.Member) { a.members = members }

// Expect sets the member records found at the end of this member's log after a restart, which may or may not be
// committed. If one of them places a node at a new address, a process of that node on the old directory has to wait for
// the topology to settle the matter. It waits at most PauseTimeout, because an election may need its vote.
func (a *Admission) Expect(records []topology.Member, now time.Duration) {
	a.expected, a.expectedUntil = records, now+PauseTimeout
}

// mayBeLeftBehind reports whether a process must wait: see Expect.
func (a *Admission) mayBeLeftBehind(proc Process, now time.Duration) bool {
	return now < a.expectedUntil && slices.ContainsFunc(a.expected, func(m topology.Member) bool {
		return m.ID == proc.Node && proc.isLeftBehind(Process{Life: m.Life, Peer: m.Peer})
	})
}

// Forget forgets a removed node's processes. The node may return with a new log, which restarts its life numbers.
func (a *Admission) Forget(node raft.NodeID) { delete(a.nodes, node) }

// Admit is like Judge, for a process that is opening a connection. If accepted, the process replaces the earlier one.
func (a *Admission) Admit(proc Process, connected bool, now time.Duration) (Verdict, *Probe) {
	verdict, probe := a.Judge(proc, connected, now)
	if verdict.Accepts() {
		a.node(proc.Node).admitted = &proc
	}
	return verdict, probe
}

// Admitted reports whether proc is the most recently admitted process of its node, and the topology still allows it.
// The member may have admitted it before learning of a move.
func (a *Admission) Admitted(proc Process) bool {
	n := a.nodes[proc.Node]
	return n != nil && n.admitted != nil && n.admitted.Salt == proc.Salt && !proc.isLeftBehind(a.recorded(proc.Node))
}

// Judge returns the verdict on a process of another node in this cluster. connected says whether an admitted connection
// from that node is open. If a Probe is returned, the caller must carry it out and call Probed.
func (a *Admission) Judge(proc Process, connected bool, now time.Duration) (Verdict, *Probe) {
	record := a.recorded(proc.Node)
	switch {
	case proc.isLeftBehind(record):
		return leftBehind(proc, record), nil
	case a.Admitted(proc):
		return Verdict{}, nil
	case a.mayBeLeftBehind(proc, now):
		return Verdict{Pending: true}, nil
	}
	n, earlier := a.node(proc.Node), record
	if n.admitted != nil && !n.admitted.isLeftBehind(record) {
		if n.admitted.Peer == proc.Peer && proc.Life <= n.admitted.Life {
			return setBack(proc, *n.admitted), nil
		}
		if why := Outdates(*n.admitted, proc); why != "" {
			return Verdict{Refusal: why + ". " + CopyAdvice}, nil
		}
		if n.admitted.Life >= earlier.Life {
			earlier = *n.admitted
		}
	}
	registered := earlier.Life == proc.Life // the meta group has accepted the process
	if earlier.Peer == "" || earlier.Peer == proc.Peer && (registered || !connected) {
		return Verdict{}, nil
	}
	return n.claim(proc, earlier, now).judge(record, connected, now)
}

// Probed records the process that answered a probe, which is zero if none did. It reports whether the claimant is a
// clone.
func (a *Admission) Probed(p *Probe, found Process, now time.Duration) bool {
	c := p.claim
	c.probing, c.probed = false, now
	switch {
	case found.isCloneOf(c.proc):
		c.evidence, c.original = alive, found
	case found == Process{}:
		c.evidence = silent
	default:
		c.evidence = departed
	}
	return c.refuted(a.recorded(c.proc.Node))
}

// refuted reports whether the probe was answered by the process that the topology records for the node.
func (c *claim) refuted(record Process) bool {
	return c.evidence == alive && c.original.Peer == record.Peer && c.original.Life <= record.Life
}

func (c *claim) judge(record Process, connected bool, now time.Duration) (Verdict, *Probe) {
	ended := c.evidence == departed || c.evidence == silent && (!connected || now >= c.since+PauseTimeout)
	switch {
	case c.refuted(record):
		return copyOf(c.original), nil
	case ended && now < c.probed+probeTTL:
		return Verdict{}, nil
	case c.probing || c.evidence != unknown && now < c.probed+probePause:
		return Verdict{Pending: true}, nil
	}
	c.probing = true
	return Verdict{Pending: true}, &Probe{Address: c.predecessor.Peer, claim: c}
}

// claim returns a process's claim, creating it if necessary. A process needs a separate claim for each predecessor,
// because the exit of one predecessor says nothing about the next.
func (n *knownNode) claim(proc, predecessor Process, now time.Duration) *claim {
	for _, c := range n.claims {
		if c.proc.Salt == proc.Salt && c.predecessor == predecessor {
			return c
		}
	}
	c := &claim{proc: proc, predecessor: predecessor, since: now}
	n.claims = appendRecent(n.claims, c, maxClaims)
	return c
}

// recorded returns the life and address that the topology records for a node, or zero.
func (a *Admission) recorded(node raft.NodeID) Process {
	i := slices.IndexFunc(a.members, func(m topology.Member) bool { return m.ID == node })
	if i < 0 {
		return Process{}
	}
	return Process{Life: a.members[i].Life, Peer: a.members[i].Peer}
}

// node returns a node's record, creating it if necessary.
func (a *Admission) node(node raft.NodeID) *knownNode {
	if n := a.nodes[node]; n != nil {
		return n
	}
	if a.nodes == nil {
		a.nodes = map[raft.NodeID]*knownNode{}
	}
	if len(a.nodes) >= maxNodes {
		maps.DeleteFunc(a.nodes, func(id raft.NodeID, _ *knownNode) bool { return a.recorded(id) == Process{} })
	}
	a.nodes[node] = new(knownNode)
	return a.nodes[node]
}
