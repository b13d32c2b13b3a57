package sentinel

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/member/view"
	"duva/cluster/topology"
	"duva/raft"
	"duva/resp"
)

// follower returns the view of node 2 of three. Node 1 leads, and node 3 has no sentinel-port.
func follower() *view.View {
	topo := &topology.Topology{Shards: make([]topology.Shard, 1)}
	for n := range byte(3) {
		id := raft.NodeID{n + 1}
		topo.Members = append(topo.Members, topology.Member{ID: id, Client: fmt.Sprintf("10.0.0.%d:6379", n+1)})
		topo.Shards[0].Want = append(topo.Shards[0].Want, topology.Want{Node: id, Voter: true})
	}
	return view.New(view.State{
		Topology: topo, Self: topo.Members[1], Shards: []view.Shard{{Leader: raft.NodeID{1}, Led: true}}, Replicated: true, MasterName: "cache",
		FollowerIsReplica: true,

		Nodes: map[raft.NodeID]view.Node{{1}: {Linked: true, SentinelPort: 26379}, {3}: {Linked: true}},
	})
}

// flat returns replies with spaces instead of line ends.
func flat(out *resp.Reply) string {
	return strings.Join(strings.Fields(string(out.AppendTo(nil))), " ")
}

func do(s *Session, command string) string {
	var out resp.Reply
	s.Run(follower(), bytes.Fields([]byte(command)), &out)
	return flat(&out)
}

func TestThePortIsASentinelAndNothingElse(t *testing.T) {
	for command, want := range map[string]string{
		"SENTINEL get-master-addr-by-name cache": "*2 $8 10.0.0.1 $4 6379",
		"SENTINEL get-master-addr-by-name other": "*-1",
		"SENTINEL master other":                  "-ERR No such master with that name",
		"SENTINEL master":                        "-ERR wrong number of arguments for 'sentinel|master' command",
		"SENTINEL masters":                       "$19 num-other-sentinels $1 1",
		"SENTINEL sentinels cache":               "$2 ip $8 10.0.0.1 $4 port $5 26379",
		"SENTINEL replicas cache":                "$5 flags $5 slave",
		"ROLE":                                   "*2 $8 sentinel *1 $5 cache",
		"HELLO 3 AUTH user word SETNAME app":     "$4 mode $8 sentinel",
		"HELLO 4":                                "-NOPROTO",
		"INFO":                                   "master0:name=cache,status=ok,address=10.0.0.1:6379,slaves=2",
		"CLIENT SETINFO lib-name x":              "+OK",
		"CLIENT LIST":                            "-ERR unknown subcommand",
		"GET k":                                  "-ERR unknown command",
		"PUBLISH +switch-master x":               "-ERR unknown command",
	} {
		assert.Contains(t, do(new(Session), command), want, command)
	}
}

func TestSubscribersHearOfASwitch(t *testing.T) {
	var s Session
	heard := func() string {
		var out resp.Reply
		s.Announce(view.SwitchChannel, []byte("m"), &out)
		return flat(&out)
	}
	do(&s, "SUBSCRIBE +sdown")
	assert.Empty(t, heard())
	assert.Equal(t, "*2 $4 pong $0", do(&s, "PING"))
	assert.Contains(t, do(&s, "ROLE"), "-ERR Can't execute 'role'")
	do(&s, "SUBSCRIBE +switch-master +switch-master")
	do(&s, "PSUBSCRIBE * -*")
	assert.Equal(t, "*3 $7 message $14 +switch-master $1 m *4 $8 pmessage $1 * $14 +switch-master $1 m", heard())
	do(&s, "UNSUBSCRIBE")
	assert.Equal(t, "*3 $12 punsubscribe $1 * :1", do(&s, "PUNSUBSCRIBE *"))
	assert.Empty(t, heard())
	for i := 1; i < maxSubscriptions; i++ {
		do(&s, fmt.Sprint("SUBSCRIBE c", i))
	}
	assert.Contains(t, do(&s, "SUBSCRIBE more"), "-ERR a connection to the sentinel-port may have")
}
