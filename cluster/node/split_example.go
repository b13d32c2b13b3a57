package node

import (
	"duva/cluster/internal/command/splitcheck"
	"duva/resp"
)

// SplitExample names two keys of one of the SplitHazards, or returns "". Any goroutine may call it.
func (n *Node) SplitExample(shard int) string { return n.nodeActor.splitCheck.Example(shard, n.now()) }

// laterWithoutKeys is later for the CLUSTER SPLIT of a user who must not see the names of keys.
func (c *Client) laterWithoutKeys() func(write func(*resp.Reply)) {
	reply := c.later()
	return func(write func(*resp.Reply)) {
		var whole resp.Reply
		write(&whole)
		if refusal, found := splitcheck.CutExample(whole.AppendTo(nil)); found {
			write = func(r *resp.Reply) { r.Error(string(refusal[len("-"):])) }
		}
		reply(write)
	}
}
