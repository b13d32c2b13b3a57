package neighbours

import (
	"slices"
	"time"

	"duva/cluster/crossnode/settings"
	"duva/cluster/findings"
	"duva/cluster/member/groups"
	"duva/raft"
)

const (
	settingsPeriod = 3 * time.Second    // how often a node sends its settings
	settingsTTL    = 3 * settingsPeriod // how long received settings stay valid
)

// heardSettings holds the last values that another node sent.
type heardSettings struct {
	values settings.Values
	until  time.Duration
}

// announcement identifies the eviction policy that a node was last sent, and the connection that carried it.
type announcement struct {
	policy string
	link   uint64
}

// AnnouncePolicy returns the connected members that have not been sent this node's eviction policy on their current
// connection. The caller must send them its settings.
func (t *Table) AnnouncePolicy(f groups.Facts, own string) (receivers []raft.NodeID) {
	for _, member := range f.Topology.Members {
		if member.ID == f.Self || !t.Linked(member.ID) {
			continue
		}
		n := t.known[member.ID]
		if next := (announcement{own, n.links}); n.announced != next {
			n.announced = next
			receivers = append(receivers, member.ID)
		}
	}
	return receivers
}

// Policy returns the eviction policy that a node has last sent, or "". It is current if the node is still responding.
func (t *Table) Policy(id raft.NodeID, now time.Duration) (policy string, current bool) {
	n := t.known[id]
	if n == nil {
		return "", false
	}
	policy = n.settings.values[settings.Policy]
	return policy, policy != "" && now < n.settings.until && n.heardLately(now)
}

// ReceiveSettings records the settings of a known node.
func (t *Table) ReceiveSettings(from raft.NodeID, values settings.Values, now time.Duration) {
	if n := t.known[from]; n != nil {
		n.settings = heardSettings{values, now + settingsTTL}
	}
}

// ComparisonDue reports whether it is time for CompareSettings.
func (t *Table) ComparisonDue(now time.Duration) bool { return now >= t.nextComparison }

// Comparison is the result of CompareSettings.
type Comparison struct {
	Differences []findings.Difference
	Receivers   []raft.NodeID // the members that should be sent this node's values
}

// CompareSettings finds the settings on which connected members differ from this node.
func (t *Table) CompareSettings(f groups.Facts, own settings.Values) (c Comparison) {
	t.nextComparison = f.Now + settingsPeriod
	for _, member := range f.Topology.Members {
		if member.ID == f.Self || !t.Linked(member.ID) {
			continue
		}
		var other settings.Values
		c.Receivers = append(c.Receivers, member.ID)
		if heard := t.known[member.ID].settings; f.Now < heard.until {
			other = heard.values
		}
		c.add(member.Client, own, other)
	}
	return c
}

func (c *Comparison) add(address string, own, other settings.Values) {
	for _, name := range own.Differing(other) {
		i := slices.IndexFunc(c.Differences, func(d findings.Difference) bool { return d.Setting == name })
		if i < 0 {
			i = len(c.Differences)
			first := findings.Difference{Setting: name, Own: own[name], Other: other[name]}
			c.Differences = append(c.Differences, first)
		}
		c.Differences[i].Nodes = append(c.Differences[i].Nodes, address)
	}
}

// OtherOrigins returns the address of a node whose origin settings differ from this node's, or "". It compares the
// given hash with the hashes in recent heartbeats. If several nodes differ, it returns the highest address.
func (t *Table) OtherOrigins(own uint32, now time.Duration) (address string) {
	for _, n := range t.known {
		if n.heardLately(now) && n.origins != own {
			address = max(address, n.Address)
		}
	}
	return address
}
