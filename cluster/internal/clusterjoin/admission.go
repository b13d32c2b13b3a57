package clusterjoin

import (
	"maps"
	"slices"
	"time"

	"duva/cluster/topology"
	"duva/raft"
)

const (
	// PauseTimeout is the time for which a process stays admitted if it is connected but does not answer, as a paused
	// one. Without a limit, a proxy that keeps a dead connection open would keep a moved node out for ever.
	PauseTimeout = 30 * time.Second

	probeTerm  = 3 * time.Second        // for which the result of a probe counts; a refused node dials each second
	probePause = 100 * time.Millisecond // between two probes for one claim
	maxClaims  = 4                      // for one node; a further one replaces the oldest, which begins again
	maxNodes   = 1024                   // a further one drops those of the nodes that are no members
)

// Admission keeps two processes from acting as the same member. If somebody starts a server on a copy of a data
// directory, it has the node id and the Raft state of the original. Both would vote and acknowledge entries as one
// replica, so a group could elect two leaders or lose acknowledged writes.
//
// Each member therefore admits one process of each other node. The record in the topology comes first, because it
// outlasts restarts: see isLeftBehind. A process whose life has not grown since the admitted one must start again: see
// Outdates. A new process is admitted at once if it has the address of the earlier one, and that is no longer connected
// or the topology has the new one already. Otherwise it has a claim, and waits for a probe of the earlier address. It
// is refused if the recorded process answers there. While another one does, it waits until the topology has one of the
// two: this member may have missed a move. CloneCheck is the counterpart in the new process.
//
// The zero value knows no process.
type Admission struct {
	members []topology.Member
	nodes   map[raft.NodeID]*knownNode

	expected      []topology.Member // see Expect
	expectedUntil time.Duration
}

// knownNode has the processes of one node.
type knownNode struct {
	admitted *Process // the last one that was admitted; nil: none
	claims   []*claim
}

// claim is the attempt of a process to be admitted in place of another one of the same node.
type claim struct {
	proc    Process
	against Process // as far as it is known
	since   time.Duration

	probing  bool
	probed   time.Duration // when the last probe ended
	evidence evidence
	original Process // with alive
}

// evidence is the result of a probe.
type evidence uint8

const (
	unknown  evidence = iota
	silent            // nobody has answered
	departed          // the claimant or another node has answered, and an address has one process at a time
	alive             // another process of the same node has answered
)

// Probe is the order to ask who runs at an address.
type Probe struct {
	Address string
	claim   *claim
}

// Claimant returns the process whose verdict waits for the probe.
func (p *Probe) Claimant() Process { return p.claim.proc }

// Record sets the members of the topology. The slice must not change afterwards.
func (a *Admission) Record(members []topology.Member) { a.members = members }

// Expect sets the records at the end of a restarted member's log, which may be committed. A process that one of them
// leaves behind waits for the topology, but at most for PauseTimeout, because the election may need its vote.
func (a *Admission) Expect(records []topology.Member, now time.Duration) {
	a.expected, a.expectedUntil = records, now+PauseTimeout
}

// mayBeLeftBehind reports whether a process must wait: see Expect.
func (a *Admission) mayBeLeftBehind(proc Process, now time.Duration) bool {
	return now < a.expectedUntil && slices.ContainsFunc(a.expected, func(m topology.Member) bool {
		return m.ID == proc.Node && proc.isLeftBehind(Process{Life: m.Life, Peer: m.Peer})
	})
}

// Forget forgets the processes of a removed node. It may return with a new log, whose life begins again.
func (a *Admission) Forget(node raft.NodeID) { delete(a.nodes, node) }

// Admit is Judge for a process that opens a connection. If it is accepted, it replaces the earlier one.
func (a *Admission) Admit(proc Process, connected bool, now time.Duration) (Verdict, *Probe) {
	verdict, probe := a.Judge(proc, connected, now)
	if verdict.Accepts() {
		a.node(proc.Node).admitted = &proc
	}
	return verdict, probe
}

// Admitted reports whether a process is the last one of its node that was admitted, and the record still allows it. The
// member may have admitted it before it learned of a move.
func (a *Admission) Admitted(proc Process) bool {
	n := a.nodes[proc.Node]
	return n != nil && n.admitted != nil && n.admitted.Salt == proc.Salt && !proc.isLeftBehind(a.recorded(proc.Node))
}

// Judge returns the verdict on a process of another node of this cluster. connected reports whether an admitted
// connection of that node is open. If there is a probe, the caller carries it out and calls Probed.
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

// Probed records the process that has answered a probe. It is zero if none has. Probed reports whether the claimant is
// a copy.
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

// refuted reports whether the process that the topology has for the node has answered the probe.
func (c *claim) refuted(record Process) bool {
	return c.evidence == alive && c.original.Peer == record.Peer && c.original.Life <= record.Life
}

func (c *claim) judge(record Process, connected bool, now time.Duration) (Verdict, *Probe) {
	ended := c.evidence == departed || c.evidence == silent && (!connected || now >= c.since+PauseTimeout)
	switch {
	case c.refuted(record):
		return copyOf(c.original), nil
	case ended && now < c.probed+probeTerm:
		return Verdict{}, nil
	case c.probing || c.evidence != unknown && now < c.probed+probePause:
		return Verdict{Pending: true}, nil
	}
	c.probing = true
	return Verdict{Pending: true}, &Probe{Address: c.against.Peer, claim: c}
}

// claim returns the claim of a process, and creates it if necessary. The end of one process says nothing about the
// next.
func (n *knownNode) claim(proc, against Process, now time.Duration) *claim {
	for _, c := range n.claims {
		if c.proc.Salt == proc.Salt && c.against == against {
			return c
		}
	}
	c := &claim{proc: proc, against: against, since: now}
	n.claims = appendRecent(n.claims, c, maxClaims)
	return c
}

// recorded returns the life and the address that the topology has for a node, or zero.
func (a *Admission) recorded(node raft.NodeID) Process {
	i := slices.IndexFunc(a.members, func(m topology.Member) bool { return m.ID == node })
	if i < 0 {
		return Process{}
	}
	return Process{Life: a.members[i].Life, Peer: a.members[i].Peer}
}

// node returns the record of a node, and creates it if necessary.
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
