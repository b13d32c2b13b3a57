package node

import (
	"duva/cluster/session/splitcheck"
	"duva/resp"
)

// SplitExample returns two keys that illustrate one of the SplitHazards, or "". It is safe for concurrent use.
func (n *Node) SplitExample(shard int) string { return n.nodeActor.splitCheck.Example(shard, n.now()) }

// laterWithoutKeys is like later, but removes the example keys from a CLUSTER SPLIT error, for a user who must not see
// key names.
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
