package node

import (
	"bytes"

	"duva/cache"
	"duva/cluster/internal/level"
	"duva/resp"
)

// A load balancer spreads the connections of one application over the nodes of a replicated cluster. So client ids are
// unique in the cluster, CLIENT LIST has the clients of all nodes, and a command that names a client finds it anywhere.

// firstClientID returns the number after which the ids of a replicated node begin. The ranges of two nodes with a
// million connections each overlap once in two billion starts. All ids fit into a double.
func firstClientID(random uint64) int64 { return int64(1<<32 + random>>12) }

// askOthers sends a command about clients to the nodes that answer, and then replies by join. A node that fails gives
// an error value. It reports false, and does nothing, if the command concerns only this node.
func (c *Client) askOthers(call *cache.Call, join replyJoin) bool {
	if !c.concernsOthers() {
		return false
	}
	c.node.askPeers(resp.AppendCommand(nil, call.Args...), c.later(), join)
	return true
}

// concernsOthers reports whether the client's commands about clients concern other nodes that answer.
func (c *Client) concernsOthers() bool {
	routes := c.node.shared.Routes()
	return c.sess.SeesOneServer() && routes.Level >= level.ClientIDs && len(routes.Peers) > 0
}

// replyJoin appends the reply to a command that other nodes have run too.
type replyJoin func(replies []resp.Value, to *resp.Reply)

// askPeers sends a command to the other members, and then replies by join. It leaves out the absent ones, so that an
// operator can manage the clients and settings of the others while a node is down. Any goroutine may call it.
func (n *Node) askPeers(command []byte, reply func(func(*resp.Reply)), join replyJoin) {
	n.gather(gathering{command: command}, func(all []peerReply) {
		var replies []resp.Value
		for _, r := range all {
			if r.err != errAbsent {
				replies = append(replies, r.value())
			}
		}
		reply(func(to *resp.Reply) { join(replies, to) })
	})
}

// joinedOKs is the join of a command that each node has to run. It replies with the first error, or else OK.
func joinedOKs(replies []resp.Value, to *resp.Reply) {
	for _, r := range replies {
		if r.Kind == resp.KindError {
			to.Value(r)
			return
		}
	}
	to.OK()
}

// joinedLists returns the join of CLIENT LIST. The reply has this node's lines since a mark.
func joinedLists(from resp.Mark) func([]resp.Value, *resp.Reply) {
	return func(replies []resp.Value, to *resp.Reply) {
		for _, r := range replies {
			if r.Kind == resp.KindBulk {
				to.Raw(r.Text)
			}
		}
		if !to.Over() {
			to.VerbatimFrom(from, "txt")
		}
	}
}

// joinedCounts returns the join of CLIENT KILL and CLIENT UNBLOCK, which have found some clients on this node.
func joinedCounts(found int64) func([]resp.Value, *resp.Reply) {
	return func(replies []resp.Value, to *resp.Reply) {
		none := resp.Value{Kind: resp.KindInt} // the reply if no node has the client
		for _, r := range replies {
			if r.Kind == resp.KindSimple { // the old form of CLIENT KILL
				to.OK()
				return
			}
			found += r.Int
			if !bytes.HasPrefix(none.Text, []byte("UNKNOWN")) {
				none = r
			}
		}
		if found == 0 {
			to.Value(none)
			return
		}
		to.Int(found)
	}
}
