package splits

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/member/groups"
	"duva/cluster/member/groups/groupstest"
	"duva/cluster/topology"
)

// marked returns a node that has to seal two shards.
func marked() *groupstest.Node {
	n := groupstest.NewNode(2)
	n.Topology.Shards[0].Splitting, n.Topology.Shards[1].Splitting = true, true
	return n
}

func TestANodeSealsOneShardAtATime(t *testing.T) {
	s, f := new(Sealer), marked().Facts()
	all := s.Attempts(f)
	require.True(t, s.Begin(f, all[0], false))
	require.True(t, s.Begin(f, all[1], false))
	assert.True(t, s.Answered(f, all[0], "", false))
	assert.False(t, s.Answered(f, all[1], "", false))
	assert.False(t, s.Begin(f, all[1], false))
	assert.Empty(t, s.Announce(f, all[1]), "the wait may be short")
	assert.Equal(t, "waiting: other shards split first", s.Describe(f)[1].State)

	all[0].Ended("a replica lags behind", f.Now)
	s.Unblock()
	assert.False(t, s.Begin(f, all[0], false), "writes get a pause")
	assert.True(t, s.Begin(f, all[1], false))
	assert.False(t, s.Answered(f, all[1], "b:1 divides its tables", false))
}

func TestAnswersToAnEarlierLeadershipDoNotCount(t *testing.T) {
	s, n := new(Sealer), marked()
	at := s.Attempts(n.Facts())[0]
	require.True(t, s.Begin(n.Facts(), at, false))
	n.Follow(groups.Of(0))
	require.Len(t, s.Attempts(n.Facts()), 1)
	assert.False(t, s.Answered(marked().Facts(), at, "", false))
}

func TestASplitEndsSomeTimeAfterAChildHasALeader(t *testing.T) {
	c, n := new(Coordinator), marked()
	assert.Nil(t, c.Finish(n.Facts()))
	child := groups.Of(n.Topology.Layout().Children(1)[0])
	n.Table.Hear(groupstest.B, &groups.Claim{Group: child, Term: 2}, 1, 0, n.Now)
	assert.Nil(t, c.Finish(n.Facts()))
	n.Now += sealGrace
	assert.Equal(t, entry(topology.SplitDoneEntry, []int{1}), c.Finish(n.Facts()))
}

func TestOnlyAForcedRequestSkipsTheSurvey(t *testing.T) {
	for args, want := range map[string]Request{
		"1": {Shard: 1, NeedsSurvey: true}, "SLOT 16383 force": {Shard: 1, forced: true}, "FORCE": {}, "9": {},
	} {
		got, refusal := ParseRequest(groupstest.NewNode(2).Topology, strings.Fields(args))
		assert.Equal(t, want, got, args)
		assert.Equal(t, want == Request{}, refusal != "", args)
	}
}
