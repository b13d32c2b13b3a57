package clusterjoin

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/topology"
	"duva/raft"
)

var errSilent = errors.New("timeout")

// runsModel has the processes of one node and the gate of another. Unlike the gate, it knows which processes live.
type runsModel struct {
	t    *testing.T
	rand *rand.Rand
	now  time.Duration

	gate   Admission
	probes []*Probe // under way

	lives     uint64
	processes []*process // that live
	holder    *process
	halfOpen  time.Duration // until when the connection of a dead holder seems open
}

type process struct {
	Process
	started      time.Duration
	dead, paused bool
	rivalled     bool // another process has lived at the same time
}

// start starts a process with a higher life than all before, which is the worst case. It may announce a used address,
// where the older process answers.
func (m *runsModel) start() *process {
	m.lives++
	p := &process{started: m.now, rivalled: len(m.processes) > 0}
	p.Process = Process{Node: raft.NodeID{1}, Repl: Cluster{1}, Life: m.lives, Salt: uint32(m.lives)}
	p.Peer = strconv.Itoa(m.rand.IntN(3))
	m.processes = append(m.processes, p)
	return p
}

func (m *runsModel) end(p *process) {
	p.dead = true
	m.processes = slices.DeleteFunc(m.processes, func(o *process) bool { return o == p })
	if p == m.holder {
		m.halfOpen = m.now + []time.Duration{0, 4 * time.Second, time.Hour}[m.rand.IntN(3)]
	}
	for _, o := range m.processes {
		o.rivalled = true
	}
}

// answer ends the oldest probe.
func (m *runsModel) answer() {
	if len(m.probes) == 0 {
		return
	}
	probe, found := m.probes[0], Process{}
	m.probes = m.probes[1:]
	for _, p := range slices.Concat([]*process{m.holder}, m.processes) {
		if p.dead || p.Peer != probe.Address {
			continue
		}
		if !p.paused {
			found = p.Process
		}
		break
	}
	m.gate.Probed(probe, found, m.now)
}

// dial lets a process connect, and checks the verdict.
func (m *runsModel) dial(p *process) {
	verdict, probe := m.gate.Admit(p.Process, !m.holder.dead || m.now < m.halfOpen, m.now)
	if probe != nil {
		m.probes = append(m.probes, probe)
	}
	switch {
	case p == m.holder:
		require.True(m.t, verdict.Accepts(), "the holder is refused: %+v", verdict)
	case verdict.Accepts():
		overdue := m.holder.paused && m.now >= p.started+PauseTimeout
		require.True(m.t, m.holder.dead || overdue, "invariant 4: a live run has lost its place")
		m.holder = p
	case verdict.Refusal != "":
		require.True(m.t, p.rivalled || len(m.processes) > 1, "invariant 5: %s", verdict.Refusal)
		m.end(p)
	}
}

func (m *runsModel) step() {
	m.now += time.Duration(m.rand.IntN(500)) * time.Millisecond
	n := m.rand.IntN(40)
	if len(m.processes) == 0 || n < 3 {
		m.start()
		return
	}
	switch p := m.processes[m.rand.IntN(len(m.processes))]; {
	case n < 5:
		m.end(p)
	case n < 6:
		p.paused = true
	case n < 8:
		m.gate.Record([]topology.Member{{ID: p.Node, Life: m.holder.Life, Peer: m.holder.Peer}})
	case n < 20:
		m.answer()
	case !p.paused:
		m.dial(p)
	}
}

func TestModelOnlyAnEndedRunLosesItsPlace(t *testing.T) { // cluster:I19
	for seed := range simtest.Rounds(2000) {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			m := &runsModel{t: t, rand: rand.New(rand.NewPCG(uint64(seed), 0))}
			m.holder = m.start()
			m.dial(m.holder)
			for range 400 {
				m.step()
			}
			for len(m.processes) > 0 {
				m.end(m.processes[0])
			}
			for len(m.probes) > 0 {
				m.answer()
			}
			last, limit := m.start(), min(max(m.halfOpen, m.now), m.now+PauseTimeout)+2*time.Second
			for ; m.holder != last; m.now += probePause {
				require.Less(t, m.now, limit, "invariant 6: the only process is not accepted")
				m.answer()
				m.dial(last)
			}
		})
	}
}

func TestARestartInPlaceNeedsNoProbe(t *testing.T) {
	var g Admission
	for life := range uint64(3) {
		verdict, probe := g.Admit(Process{Life: life, Salt: uint32(life), Peer: "a"}, false, 0)
		assert.True(t, verdict.Accepts())
		assert.Nil(t, probe)
	}
}

func TestAGateHasLimits(t *testing.T) {
	var g Admission
	member := Process{Node: raft.NodeID{0, 0, 1}, Life: 1, Peer: "a"}
	g.Record([]topology.Member{{ID: member.Node, Life: 1, Peer: "a"}})
	g.Admit(member, false, 0)
	for i := range 3 * maxNodes {
		g.Admit(Process{Node: raft.NodeID{byte(i), byte(i >> 8)}}, false, 0)
		g.Admit(Process{Node: member.Node, Life: 2, Salt: uint32(i + 1), Peer: "b"}, true, 0)
	}
	assert.LessOrEqual(t, len(g.nodes), maxNodes)
	assert.Len(t, g.nodes[member.Node].claims, maxClaims)
	assert.True(t, g.Admitted(member))
}

func TestAnInquiryFindsTheOriginal(t *testing.T) { // cluster:I19
	original := Process{Node: raft.NodeID{1}, Repl: Cluster{1}, Salt: 1}
	fellow := Process{Node: raft.NodeID{2}, Repl: Cluster{1}}
	members := []Address{{original.Node, "old"}, {fellow.Node, "fellow"}}
	for name, tt := range map[string]struct {
		at      string
		answers map[string][]Contact // in their order; afterwards the address is silent
		copied  bool
	}{
		"all are down":        {"new", nil, false},
		"exchanged addresses": {"fellow", map[string][]Contact{"old": {{From: fellow}}}, false},
		"in place":            {"new", map[string][]Contact{"old": {{From: original}}}, true},
		"under the same name": {"old", map[string][]Contact{"old": {{From: original}}}, true},
		"moved": {"new", map[string][]Contact{
			"fellow": {{From: fellow, Verdict: leftBehind(original, Process{Peer: "moved"})}},
		}, true},
		"through a member": {"new", map[string][]Contact{
			"fellow": {{From: fellow, Verdict: Verdict{Pending: true}}, {From: fellow, Verdict: copyOf(original)}},
		}, true},
		"not through a stranger": {"new", map[string][]Contact{"fellow": {{Verdict: copyOf(original)}}}, false},
	} {
		self := Process{Node: original.Node, Repl: original.Repl, Salt: 2, Peer: tt.at}
		q, open := NewCloneCheck(self, 0, members, nil)
		for q.Verdict().Pending {
			c := Contact{Err: errSilent}
			if answers := tt.answers[open[0]]; len(answers) > 0 {
				c, tt.answers[open[0]] = answers[0], answers[1:]
			}
			if q.Answered(&c) {
				open = append(open, open[0])
			}
			open = open[1:]
		}
		assert.Equal(t, tt.copied, ProvesCopy(q.Verdict().Refusal), name)
		assert.Equal(t, !tt.copied, q.Verdict().Accepts(), name)
	}
}
