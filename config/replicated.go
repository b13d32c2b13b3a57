package config

import (
	"fmt"
	"slices"
	"strings"
)

// FirstFactor returns the replication factor for a new cluster with the given number of servers. In a replicated
// cluster without an explicit replication-factor, every server gets a replica, up to that setting's maximum.
func (c *Config) FirstFactor(servers int) int {
	if !c.Replicated || c.givenFactor {
		return c.ReplicationFactor
	}
	return min(max(servers, c.ReplicationFactor), int(lookup("replication-factor").Max))
}

// replicatedFaults checks for conflicts between the settings of a replicated server and other settings.
func (c *Config) replicatedFaults() (all []Fault) {
	if c.Replicated && c.givenShards && c.Shards != 1 {
		all = append(all, Fault{Setting: "shards", Value: fmt.Sprint(c.Shards),
			Problem: "shards cannot be combined with replicated, where every node has all keys; remove one of the two"})
	}
	if name := c.SentinelMasterName; name == "" || strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' }) {
		all = append(all, Fault{Setting: "sentinel-master-name", Value: name, Problem: "the name must be a single word"})
	}
	switch port := fmt.Sprint(c.SentinelPort); {
	case c.SentinelPort == 0:
	case !c.Replicated:
		all = append(all, Fault{Setting: "sentinel-port", Value: port,
			Problem: "only replicated nodes serve Sentinel clients; add replicated, or remove sentinel-port"})
	case slices.Contains([]int{c.Port, c.TLSPort, c.HTTPPort, c.PeerPort()}, c.SentinelPort):
		all = append(all, Fault{Setting: "sentinel-port", Value: port,
			Problem: "another setting already uses this port; choose a different one, or remove sentinel-port, " +
				"because the client port also answers SENTINEL commands"})
	}
	return all
}

// AsReplicated changes the default of redirect to forward, for a node in a cluster that was created as replicated. Its
// clients are not cluster-aware, so after a split the nodes must forward their commands.
func (c *Config) AsReplicated() {
	if !c.givenRedirect {
		c.Redirect = RedirectForward
	}
}
