package clusterjoin

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/raft"
)

func TestOnlyOneOfManyNewNodesCreatesTheCluster(t *testing.T) { // cluster:N1
	a, b, c := raft.NodeID{1}, raft.NodeID{2}, raft.NodeID{3}
	list := func(change func(all []Contact)) []Contact {
		all := []Contact{
			{Target: "a", From: Process{Node: a}},
			{Target: "b", From: Process{Node: b}},
			{Target: "c", From: Process{Node: c}},
		}
		change(all)
		return all
	}
	nothing := func([]Contact) {}
	silent := func(all []Contact) { all[2] = Contact{Target: "c", Err: errors.New("refused")} }
	for _, tt := range []struct {
		name  string
		self  raft.NodeID
		found bool
		all   []Contact
		want  Step
		why   string
	}{
		{"the lowest id", a, true, list(nothing), Found, ""},
		{"another id", b, true, list(nothing), Wait, "another node is creating the cluster"},
		{"one is silent", a, true, list(silent), Wait, "no answer from c (refused)"},
		{"one is a member", a, true, list(func(all []Contact) { silent(all); all[1].Member, all[1].From.Repl[0] = true, 1 }), Join, ""},
		{"one has become a member after the handshake", a, true, list(func(all []Contact) { all[1].Member = true }), Wait, "b is entering a cluster"},
		{"without --cluster", a, false, list(nothing), Wait, "no server in join belongs to a cluster: start all of them with --replicated, or one of them with --cluster to shard the keys"},
		{"not in the list", raft.NodeID{0, 1}, true, list(nothing), Wait, "join does not name this server: add its own address to the list"},
		{"another has a dump", a, true, list(func(all []Contact) { all[1].Dump = true }), Wait, "another node is creating the cluster"},
		{"this one has a dump", b, true, list(func(all []Contact) { all[1].Dump = true }), Found, ""},
		{"two have a dump", a, true, list(func(all []Contact) { all[0].Dump, all[1].Dump = true, true }), Wait,
			"several servers have a dump: a, b; the cluster takes over only one. Move the others out of their directories, and keep them: " +
				"if they have other keys, as with the masters of a Redis Cluster, send each to /api/restore afterwards"},
	} {
		d := form(tt.self, tt.found, tt.all)
		assert.Equal(t, tt.want, d.Step, tt.name)
		assert.Equal(t, tt.why, d.Why, tt.name)
		assert.Equal(t, tt.want == Join, d.Through != nil, tt.name)
	}
}
