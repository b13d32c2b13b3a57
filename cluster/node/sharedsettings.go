package node

import (
	"maps"
	"slices"

	"duva/actor"
	"duva/cache"
	"duva/cluster/internal/crossnode/settings"
	"duva/resp"
)

// shareSettings passes the shared settings of a CONFIG SET, which are in force here, to the other nodes of a replicated
// cluster, and then replies. It reports false, and does nothing, if the command concerns only this node.
//
// The cluster cannot store them during an upgrade or without a majority. The nodes that answer get the command then.
func (c *Client) shareSettings(call *cache.Call) bool {
	n := c.node
	if n.ports.Settings == nil {
		return false
	}
	var names []string
	for pair := range slices.Chunk(call.Args[2:], 2) {
		names = append(names, string(pair[0]))
	}
	values := settings.Values(n.Config().Shared(names...))
	if len(values) == 0 {
		return false
	}
	reply, spreads := c.later(), c.sess.SeesOneServer()
	n.ports.Settings.Share(values, func(stored bool) {
		if stored || !spreads {
			reply((*resp.Reply).OK)
			return
		}
		command := resp.AppendCommandString(nil, append([]string{"CONFIG", "SET"}, values.Pairs()...)...)
		n.askPeers(command, reply, joinedOKs)
	})
	return true
}

// AdoptSettings puts the shared settings of a replicated cluster in force, and then calls done on any goroutine. The
// values of the last call count.
func (n *Node) AdoptSettings(values settings.Values, done func()) {
	latest := &n.nodeActor.sharedSettings
	latest.Store(&values)
	new(actor.Hold).StartAfter(n.sys, 0, func() {
		defer done()
		values, before := maps.Clone(*latest.Load()), settings.Of(n.Config())
		maps.DeleteFunc(values, func(name, value string) bool { return before[name] == value })
		if len(values) == 0 {
			return
		}
		next, err := n.Config().Set(values.Pairs()...)
		if err != nil {
			n.ports.Logger.Error("this node cannot use the settings of its cluster, and keeps its own", "error", err)
			return
		}
		for pair := range slices.Chunk(values.Pairs(), 2) {
			n.ports.Logger.Info("the cluster has changed a setting", "setting", pair[0], "value", pair[1])
		}
		n.apply(next)
	}, n.tokens...)
}
