package clusterjoin

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/topology"
	"duva/raft"
)

func TestWhichRestartsAreQuarantined(t *testing.T) {
	members := []topology.Member{
		{ID: raft.NodeID{1}, Client: "a:1", Peer: "a:11"}, {ID: raft.NodeID{2}, Client: "b:1", Peer: "b:11"},
	}
	moved := JoinRecord{Quarantine: Quarantine{Avoided: []string{"old:11", "b:11"}, Left: "old:11"}}
	unmoved := JoinRecord{Quarantine: Quarantine{Avoided: []string{"a:11", "b:11"}, Left: "a:11"}}
	stale := JoinRecord{Stale: []string{"gone:11", "lost:11"}}
	for name, test := range map[string]struct {
		client, join string
		record       JoinRecord
		want         string
	}{
		"join names a member":              {"x:1", "x:11 b:11", JoinRecord{}, "free"},
		"join names the former address":    {"x:1", "a:11", JoinRecord{}, "free"},
		"join names no member":             {"x:1", "x:11", JoinRecord{}, "quarantined"},
		"the address is the same":          {"a:1", "x:11", JoinRecord{}, "doubtful"},
		"no join, and a new IP address":    {"x:1", "", JoinRecord{}, "free"},
		"no join, and another port":        {"a:2", "", JoinRecord{}, "quarantined"},
		"join was stale before":            {"x:1", "gone:11 lost:11", stale, "free"},
		"a stale join has been edited":     {"x:1", "gone:11 x:11", stale, "quarantined"},
		"copies have recorded their moves": {"a:1", "a:11", moved, "quarantined"},
		"they are told to join the others": {"a:1", "b:11", moved, "free"},
		"the wrong port was a mistake":     {"a:1", "", unmoved, "free"},
	} {
		self := Process{Node: raft.NodeID{1}, Client: test.client, Peer: strings.Replace(test.client, ":", ":1", 1)}
		q, doubtful := Restart{self, members, strings.Fields(test.join), test.record}.Quarantine()
		got := "free"
		if doubtful {
			got = "doubtful"
		} else if q.Avoids("b:11") {
			got = "quarantined"
		}
		assert.Equal(t, test.want, got, name)
	}
	q, _ := Restart{Self: Process{Node: raft.NodeID{1}}, Members: members[:1], Join: []string{"x:11"}}.Quarantine()
	assert.False(t, q.Active(), "a node without other members")
}
