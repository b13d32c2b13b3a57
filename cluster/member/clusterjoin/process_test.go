package clusterjoin

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/topology"
)

func TestAnotherProcessNeedsALaterLife(t *testing.T) {
	known := Process{Life: 2, Salt: 1, Peer: "a"}
	assert.Contains(t, Outdates(known, Process{Life: 1, Salt: 2, Peer: "b"}), "an old copy")
	assert.Contains(t, Outdates(known, Process{Life: 2, Salt: 2, Peer: "b"}), "two processes")
	assert.Empty(t, Outdates(known, Process{Life: 3, Salt: 2, Peer: "b"}))
}

func TestTheRecordDecidesWhicheverProcessStartsFirst(t *testing.T) { // cluster:I22
	retired, successor := Process{Life: 2, Salt: 1, Peer: "old"}, Process{Life: 3, Salt: 2, Peer: "new"}
	moved := []topology.Member{{Life: 2, Peer: "new"}}
	for _, order := range [][]Process{{retired, successor}, {successor, retired}} {
		var g Admission
		g.Record(moved)
		for _, p := range order {
			verdict, probe := g.Admit(p, false, 0)
			if probe != nil {
				g.Probed(probe, p, 0)
				verdict, _ = g.Admit(p, false, 0)
			}
			assert.Equal(t, p == successor, verdict.Accepts(), p.Peer)
			assert.Equal(t, p == retired, ProvesCopy(verdict.Refusal), p.Peer)
		}
	}
}

func TestAMemberThatHasMissedAMoveDoesNotExpelTheNode(t *testing.T) { // cluster:I22
	retired, successor := Process{Life: 2, Salt: 1, Peer: "old"}, Process{Life: 3, Salt: 2, Peer: "new"}
	var member Admission
	member.Record([]topology.Member{{Life: 1, Peer: "old"}})
	member.Admit(retired, false, 0)
	_, probe := member.Admit(successor, true, 0)
	member.Probed(probe, retired, 0)
	verdict, _ := member.Admit(successor, true, 0)
	assert.Equal(t, Verdict{Pending: true}, verdict)

	member.Record([]topology.Member{{Life: 2, Peer: "new"}})
	verdict, _ = member.Admit(retired, true, 0)
	assert.True(t, ProvesCopy(verdict.Refusal))
	verdict, _ = member.Admit(successor, false, 0)
	assert.True(t, verdict.Accepts())
}

func TestALaterRecordEndsAnAdmission(t *testing.T) { // cluster:I22
	retired := Process{Life: 2, Salt: 1, Peer: "old"}
	var member Admission
	member.Record([]topology.Member{{Life: 1, Peer: "old"}})
	member.Admit(retired, false, 0)
	assert.True(t, member.Admitted(retired))
	member.Record([]topology.Member{{Life: 2, Peer: "new"}})
	assert.False(t, member.Admitted(retired))
}

func TestADirectoryThatWasSetBackIsToldHowOftenToStart(t *testing.T) {
	var member Admission
	member.Admit(Process{Life: 3, Salt: 9, Peer: "a"}, false, 0)
	for life, starts := range map[uint64]string{2: "further starts: 2", 3: "further starts: 1"} {
		verdict, _ := member.Admit(Process{Life: life, Salt: 1, Peer: "a"}, false, 0)
		assert.Contains(t, verdict.Refusal, starts)
		assert.False(t, ProvesCopy(verdict.Refusal))
	}
	verdict, _ := member.Admit(Process{Life: 4, Salt: 1, Peer: "a"}, false, 0)
	assert.True(t, verdict.Accepts())
}

func TestAPossibleSuccessorStopsWithoutAMark(t *testing.T) { // cluster:I22
	for life, copied := range map[uint64]bool{1: true, 2: false, 3: true} {
		q, _ := NewCloneCheck(Process{Life: 3, Salt: 2, Peer: "new"}, 1, nil, []string{"old"})
		q.Answered(&Contact{From: Process{Life: life, Salt: 1, Peer: "old"}})
		assert.NotEmpty(t, q.Verdict().Refusal, life)
		assert.Equal(t, copied, ProvesCopy(q.Verdict().Refusal), life)
	}
}

func TestAnUnconfirmedMoveDelaysOnlyTheDirectoryThatWasLeft(t *testing.T) { // cluster:I22
	var member Admission
	member.Expect([]topology.Member{{Life: 2, Peer: "new"}}, 0)
	for p, waits := range map[Process]bool{
		{Life: 2, Peer: "old"}: true, {Life: 2, Peer: "new"}: false, {Life: 3, Peer: "any"}: false,
	} {
		verdict, _ := member.Judge(p, false, 0)
		assert.Equal(t, Verdict{Pending: waits}, verdict, p)
		verdict, _ = member.Judge(p, false, PauseTimeout)
		assert.True(t, verdict.Accepts(), p)
	}
}
