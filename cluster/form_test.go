package cluster

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/raft"
)

func TestOnlyOneOfManyNewNodesCreatesTheCluster(t *testing.T) { // cluster:N1
	a, b, c := raft.NodeID{1}, raft.NodeID{2}, raft.NodeID{3}
	list := func(change func(all []contact)) []contact {
		all := []contact{{target: "a", node: a}, {target: "b", node: b}, {target: "c", node: c}}
		change(all)
		return all
	}
	nothing := func([]contact) {}
	silent := func(all []contact) { all[2] = contact{target: "c", err: errors.New("refused")} }
	for _, tt := range []struct {
		name  string
		self  raft.NodeID
		found bool
		all   []contact
		want  step
		why   string
	}{
		{"the lowest id", a, true, list(nothing), stepFound, ""},
		{"another id", b, true, list(nothing), stepWait, "another server creates the cluster"},
		{"one is silent", a, true, list(silent), stepWait, "no answer from c (refused)"},
		{"one is a member", a, true, list(func(all []contact) { silent(all); all[1].member, all[1].from.Repl[0] = true, 1 }), stepJoin, ""},
		{"one has become a member after the handshake", a, true, list(func(all []contact) { all[1].member = true }), stepWait, "b is entering a cluster"},
		{"without --cluster", a, false, list(nothing), stepWait, "no server in join belongs to a cluster: start one of them with --cluster"},
		{"not in the list", raft.NodeID{0, 1}, true, list(nothing), stepWait, "join does not name this server: add its own address to the list"},
		{"another has a dump", a, true, list(func(all []contact) { all[1].dump = true }), stepWait, "another server creates the cluster"},
		{"this one has a dump", b, true, list(func(all []contact) { all[1].dump = true }), stepFound, ""},
		{"two have a dump", a, true, list(func(all []contact) { all[0].dump, all[1].dump = true, true }), stepWait,
			"several servers have a dump: a, b; the cluster takes over only one. Move the others out of their directories, and keep them: " +
				"if they have other keys, as with the masters of a Redis Cluster, send each to /api/restore afterwards"},
	} {
		s, to, why := form(tt.self, tt.found, tt.all)
		assert.Equal(t, tt.want, s, tt.name)
		assert.Equal(t, tt.why, why, tt.name)
		assert.Equal(t, tt.want == stepJoin, to != nil, tt.name)
	}
}

// A node asks twice a second to be accepted, each time another member. The first refusal is not logged, nor are equal ones of several
// members.
func TestARefusalOfTheClusterIsLoggedOnce(t *testing.T) {
	var log bytes.Buffer
	a := memberActor{log: slog.New(slog.NewTextHandler(&log, nil))}
	a.waitReason("a:1", "there is no cluster yet")
	assert.Empty(t, log.String())
	for range 3 {
		a.waitReason("a:1", "a:1: the two nodes have different secrets")
		a.waitReason("b:1", "b:1: the two nodes have different secrets")
	}
	assert.Equal(t, 1, strings.Count(log.String(), "the two nodes have different secrets"), log.String())
	a.waitReason("b:1", "the node belongs to another cluster")
	assert.Contains(t, log.String(), "the node belongs to another cluster")
}
