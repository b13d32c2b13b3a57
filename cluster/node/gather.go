package node

import (
	"bytes"
	"errors"

	"duva/resp"
)

// errAbsent is the error of a member that was not asked, because the routes count it as silent.
var errAbsent = errors.New("the node is not connected")

// peerReply is the outcome of a command at another member.
type peerReply struct {
	peer string // the address; "" with errAbsent
	raw  []byte // the reply, if err is nil
	err  error
}

// value returns the decoded reply, or an UNKNOWN error in place of a missing one.
func (r peerReply) value() (v resp.Value) {
	err := r.err
	if err == nil {
		v, _, err = resp.Decode(r.raw)
	}
	if err == nil {
		return v
	}
	name := "the node " + r.peer
	if r.peer == "" {
		name = "another node"
	}
	text := "UNKNOWN the command also concerns " + name + ", which does not answer: " + err.Error()
	return resp.Value{Kind: resp.KindError, Text: []byte(text)}
}

// gathering is a command for all other members.
type gathering struct {
	command []byte
	proto   int8 // of the replies; 0: RESP2

	// settles reports whether a reply makes the others needless. Then that reply alone is the result. It may be nil.
	settles func(peerReply) bool
}

// gather sends a command to all other members at the same time. It calls then once, under the token of the node actor,
// with a reply or an error for each of them, also for the absent ones. So the caller decides what a missing reply
// means. The timeout of forwarded commands bounds the wait. Any goroutine may call gather.
func (n *Node) gather(g gathering, then func([]peerReply)) {
	var peers []string
	absent := 0
	if routes := n.shared.Routes(); routes != nil {
		peers, absent = routes.Peers, routes.Absent
	}
	replies := awaitReplies(len(peers), absent, g.settles)
	if len(peers) == 0 {
		n.holdNode(0, func() { then(replies.all) })
	}
	for i, peer := range peers {
		n.ports.ForwardTo(peer, max(g.proto, 2), g.command, func(answer []byte, _ bool, err error) {
			reply := peerReply{peer, bytes.Clone(answer), err}
			n.holdNode(0, func() {
				if replies.add(i, reply) {
					then(replies.all)
				}
			})
		})
	}
}

// peerReplies collects the replies of one gathering.
type peerReplies struct {
	all     []peerReply // of the asked members in their order, and then of the absent ones
	missing int
	settles func(peerReply) bool
}

func awaitReplies(asked, absent int, settles func(peerReply) bool) *peerReplies {
	all := make([]peerReply, asked+absent)
	for i := range absent {
		all[asked+i].err = errAbsent
	}
	return &peerReplies{all, asked, settles}
}

// add records the reply of the asked member i, and reports whether it has completed the result.
func (p *peerReplies) add(i int, reply peerReply) bool {
	switch {
	case p.missing == 0:
		return false
	case p.settles != nil && p.settles(reply):
		p.all, p.missing = []peerReply{reply}, 0
	default:
		p.all[i] = reply
		p.missing--
	}
	return p.missing == 0
}
