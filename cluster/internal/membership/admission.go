package membership

import (
	"maps"
	"slices"
	"time"

	"duva/cluster/topology"
	"duva/raft"
)

const (
	// Patience is the time for which a run keeps its place if it is connected but does not answer, as a paused process.
	// Without a limit, a proxy that keeps a dead connection open would keep a moved node out for ever.
	Patience = 30 * time.Second

	probeTerm  = 3 * time.Second        // for which the result of a probe counts; a refused node dials each second
	probePause = 100 * time.Millisecond // between two probes for one claim
	maxClaims  = 4                      // to one place; a further one replaces the oldest, which has to begin again
	maxPlaces  = 1024                   // a further one drops those of the nodes that are no members
)

// Gate decides which run of each other node speaks for that node. A new run only claims the place if the earlier one is
// still connected or had another address. A probe then looks for the earlier one. The zero value knows no run.
type Gate struct {
	members []topology.Member
	places  map[raft.NodeID]*place
}

// place has the runs of one node.
type place struct {
	holder *Run // the last one that was admitted; nil: none
	claims []*claim
}

// claim is the attempt of a run to take the place of another.
type claim struct {
	run     Run
	against Run // as far as it is known
	since   time.Duration

	probing  bool
	probed   time.Duration // when the last probe ended
	evidence evidence
	original Run // with alive
}

// evidence is the result of a probe.
type evidence uint8

const (
	unknown  evidence = iota
	silent            // nobody has answered
	departed          // the claimant or another node has answered, and an address has one process at a time
	alive             // a rival of the claimant has answered
)

// Probe is the order to ask who runs at an address.
type Probe struct {
	Address string
	claim   *claim
}

// Claimant returns the run whose verdict waits for the probe.
func (p *Probe) Claimant() Run { return p.claim.run }

// Record sets the members of the topology. The slice must not change afterwards.
func (g *Gate) Record(members []topology.Member) { g.members = members }

// Forget forgets the runs of a removed node. It may return with a new log, whose life begins again.
func (g *Gate) Forget(node raft.NodeID) { delete(g.places, node) }

// Admit is Judge for a run that opens a connection. If it is accepted, it holds the place from now on.
func (g *Gate) Admit(run Run, connected bool, now time.Duration) (Verdict, *Probe) {
	verdict, probe := g.Judge(run, connected, now)
	if verdict.Accepts() {
		g.place(run.Node).holder = &run
	}
	return verdict, probe
}

// Holds reports whether a run is the last one of its node that was admitted.
func (g *Gate) Holds(run Run) bool {
	p := g.places[run.Node]
	return p != nil && p.holder != nil && p.holder.Salt == run.Salt
}

// Judge returns the verdict on a run of another node of this cluster. connected reports whether an admitted connection
// of that node is open. If there is a probe, the caller carries it out and calls Probed.
func (g *Gate) Judge(run Run, connected bool, now time.Duration) (Verdict, *Probe) {
	if g.Holds(run) {
		return Verdict{}, nil
	}
	p, earlier := g.place(run.Node), g.recorded(run.Node)
	if p.holder != nil {
		if why := Outdates(*p.holder, run); why != "" {
			return Verdict{Refusal: why + ". " + CopyAdvice}, nil
		}
		if p.holder.Life >= earlier.Life {
			earlier = *p.holder
		}
	}
	registered := earlier.Life == run.Life // the meta group has accepted the run
	if earlier.Peer == "" || earlier.Peer == run.Peer && (registered || !connected) {
		return Verdict{}, nil
	}
	return p.claim(run, earlier, now).judge(connected, now)
}

// Probed records the run that has answered a probe. It is zero if none has. Probed reports whether the claimant is a
// copy.
func (g *Gate) Probed(p *Probe, found Run, now time.Duration) bool {
	c := p.claim
	c.probing, c.probed = false, now
	switch {
	case found.rivals(c.run):
		c.evidence, c.original = alive, found
	case found == Run{}:
		c.evidence = silent
	default:
		c.evidence = departed
	}
	return c.evidence == alive
}

func (c *claim) judge(connected bool, now time.Duration) (Verdict, *Probe) {
	ended := c.evidence == departed || c.evidence == silent && (!connected || now >= c.since+Patience)
	switch {
	case c.evidence == alive:
		return copyOf(c.original), nil
	case ended && now < c.probed+probeTerm:
		return Verdict{}, nil
	case c.probing || c.evidence != unknown && now < c.probed+probePause:
		return Verdict{Pending: true}, nil
	}
	c.probing = true
	return Verdict{Pending: true}, &Probe{Address: c.against.Peer, claim: c}
}

// claim returns the claim of a run, and creates it if necessary. The end of one run says nothing about the next.
func (p *place) claim(run, against Run, now time.Duration) *claim {
	for _, c := range p.claims {
		if c.run.Salt == run.Salt && (c.against == against || c.evidence == alive) {
			return c
		}
	}
	c := &claim{run: run, against: against, since: now}
	p.claims = appendRecent(p.claims, c, maxClaims)
	return c
}

// recorded returns the life and the address that the topology has for a node, or zero.
func (g *Gate) recorded(node raft.NodeID) Run {
	i := slices.IndexFunc(g.members, func(m topology.Member) bool { return m.ID == node })
	if i < 0 {
		return Run{}
	}
	return Run{Life: g.members[i].Life, Peer: g.members[i].Peer}
}

// place returns the place of a node, and creates it if necessary.
func (g *Gate) place(node raft.NodeID) *place {
	if p := g.places[node]; p != nil {
		return p
	}
	if g.places == nil {
		g.places = map[raft.NodeID]*place{}
	}
	if len(g.places) >= maxPlaces {
		maps.DeleteFunc(g.places, func(id raft.NodeID, _ *place) bool { return g.recorded(id) == Run{} })
	}
	g.places[node] = new(place)
	return g.places[node]
}
