package netio

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/peer"
	"duva/config"
	"duva/raft"
)

// confinedHandler is a node at 192.0.2.1 in protected mode. Its tests only pass addresses, and open no connections.
type confinedHandler struct {
	peer.Handler
	confined bool
}

func (h *confinedHandler) Door() peer.Door { return peer.Door{Confined: h.confined} }
func (*confinedHandler) Self() peer.Identity {
	return peer.Identity{Node: raft.NodeID{1}, Repl: [20]byte{1}, Peer: "192.0.2.1:17001"}
}

func TestProtectedModeRejectsTheNodesOfOtherHosts(t *testing.T) {
	h := &confinedHandler{confined: true}
	p := &Peers{handler: h, running: t.Context()}
	links := map[raft.NodeID]*link{{2}: {}, {3}: {}}
	links[raft.NodeID{2}].address.Store(new("192.0.2.1:17002"))
	links[raft.NodeID{3}].address.Store(new("192.0.2.3:17003"))
	p.links.Store(&links)
	here := netip.MustParseAddr("192.0.2.1")
	for name, test := range map[string]struct {
		from, announced string
		node, cluster   byte
		want            bool
	}{
		"through the loopback interface":    {"127.0.0.1", "192.0.2.9:1", 9, 0, true},
		"on this host":                      {"192.0.2.1", "192.0.2.1:1", 9, 0, true},
		"on this host, bound to loopback":   {"192.0.2.1", "127.0.0.1:1", 9, 0, true},
		"behind a proxy on this host":       {"192.0.2.1", "192.0.2.9:1", 9, 0, false},
		"on another host":                   {"192.0.2.9", "192.0.2.9:1", 9, 0, false},
		"claims to be on this host":         {"192.0.2.9", "192.0.2.1:1", 9, 1, false},
		"claims to be a local member":       {"192.0.2.9", "192.0.2.1:17002", 2, 1, false},
		"a member on another host":          {"192.0.2.3", "192.0.2.3:17003", 3, 1, true},
		"its ID, without the cluster's one": {"192.0.2.3", "192.0.2.3:17003", 3, 0, false},
	} {
		who := &peer.Identity{Node: raft.NodeID{test.node}, Repl: [20]byte{test.cluster}, Peer: test.announced}
		assert.Equal(t, test.want, p.allows(here, netip.MustParseAddr(test.from), who), name)
	}
	for from, want := range map[string]bool{"::1": true, "192.0.2.1": true, "192.0.2.3": true, "192.0.2.9": false} {
		assert.Equal(t, want, p.AllowsPacket(netip.MustParseAddr(from)), from)
	}

	h.confined = false
	stranger := netip.MustParseAddr("192.0.2.9")
	assert.True(t, p.allows(here, stranger, &peer.Identity{Peer: "192.0.2.9:1"}))
	assert.True(t, p.AllowsPacket(stranger))
}

func TestProtectedModeRefusesOnlyAStartThatWouldSplitTheCluster(t *testing.T) {
	const here, old = "192.0.2.1:16379", "192.0.2.7:16379"
	names := map[string][]netip.Addr{
		"here": {netip.MustParseAddr("192.0.2.1")}, "there": {netip.MustParseAddr("192.0.2.2")},
	}
	for name, test := range map[string]struct{ bind, join, recorded, others, want string }{
		"local nodes":                {"*", "127.0.0.1:1,here:2,198.51.100.1:3", "", "", ""},
		"join names another host":    {"*", "here:1,there:1", "", "", "there:1"},
		"a name does not resolve":    {"*", "here:1,later:1", "", "", ""},
		"only a proxy can connect":   {"127.0.0.1", "there:1", "", "", ""},
		"a stored remote member":     {"*", "", here, "here:2 there:2", "there:2"},
		"an outdated join":           {"*", "there:1", here, "here:2", ""},
		"the host has a new address": {"*", "", old, "192.0.2.7:2 192.0.2.7:3", ""},
		"all members moved here":     {"*", "here:1,here:2", old, "there:2", ""},
		"the members have spread":    {"*", "here:1,there:1", old, "192.0.2.7:2", "there:1"},
	} {
		cfg, err := config.Load([]string{"--bind", test.bind, "--replicated", "--join", test.join}, nil, nil)
		require.NoError(t, err, name)
		c := joinCheck{cfg: cfg, resolve: func(host string) []netip.Addr { return names[host] }}
		own := []netip.Addr{netip.MustParseAddr("198.51.100.1")}
		assert.Equal(t, test.want, c.remoteNode(here, own, test.recorded, strings.Fields(test.others)), name)
	}
}
