package cluster

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"slices"

	"duva/cluster/member/clusterjoin"
	"duva/cluster/member/groups"
	"duva/cluster/member/moves"
	"duva/cluster/member/spreadkeys"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/raft"
)

// question is a request of one node to another, sent with peer.Links.Ask. Questions are rare, so they are JSON: fields
// that a node does not know are ignored, and missing ones are empty. The comments name the kinds that use a field.
type question struct {
	Kind questionKind

	Member topology.Member // Join: the node that wants to join, or has a new address
	Meet   bool            // Join: because of CLUSTER MEET
	Args   []string        // Run: a CLUSTER command
	Entry  []byte          // Texts: an entry that changes texts

	Dissolved bool `json:",omitempty"` // Census: the asking node has found the meta group lost
	Missed    bool `json:",omitempty"` // Who: its cluster misses a member that has had this address

	Unproven bool `json:",omitempty"` // the asking node may be a copy, so it vouches for nobody

	Group   raft.Group `json:",omitempty"` // Release
	Waiting string     `json:",omitempty"` // Measures: the shards whose copies wait for room
	Pinned  string     `json:",omitempty"` // Measures: the shards that do not split by themselves
	Version raft.Index `json:",omitempty"` // Settings
	Token   uint64     `json:",omitempty"` // Record, Vouch

	Spread spreadkeys.Choice `json:",omitzero"` // Meet: the list of the asking node
}

type questionKind string

const (
	askWho   questionKind = "who"   // asks for the identity and the cluster of a node; any node answers
	askJoin  questionKind = "join"  // make the Member a member
	askRun   questionKind = "run"   // run a command that the leader of the meta group decides
	askTexts questionKind = "users" // propose the Entry, if you lead the meta group
	askMeet  questionKind = "meet"  // leave your own empty cluster, and join that of the target in Args, which is written as in the setting join

	askCensus   questionKind = "census"   // describe your replicas, if you belong to the same cluster in memory
	askMeasures questionKind = "measures" // tell your maxmemory and the sizes of your replicas
	askSettings questionKind = "settings" // answer when the Version of the shared settings is in force
)

// answer is the answer to a question. A comment that begins with Who, Join, Run or Meet names the kinds of question that
// set the field.
type answer struct {
	Member            bool           // the answering node belongs to a cluster
	Free              bool           // Who: it may join another cluster, because it is an empty cluster of its own or belongs to none
	Dump              bool           // Who: it has a dump, and belongs to no cluster
	Claims            bool           // Who: it is about to create a cluster
	Locked, Encrypted bool           // Who: see peer.Door
	Members           []peer.Address // Who, Join: the members of its cluster
	Leader            string         // the address of the meta group's leader, if it is another node: ask there; "": it is not known
	Refusal           string         // the reason for a refusal, a sentence without a full stop; "": there is none
	Reply             string         // Run, Meet: the text of the reply; an error begins with '-'. Texts: the reason why there is no outcome
	Version           raft.Index     // Run: the version of the topology after the command. Texts: that of the texts

	Led     bool                       // the answering node knows a leader of the meta group
	Removed bool                       // its cluster has removed it
	Vacated bool                       `json:",omitempty"` // Who: see clusterjoin.Contact
	Census  *clusterjoin.ReplicaStates `json:",omitempty"` // nil: it does not belong to the cluster of the asking node

	Unproven bool     `json:",omitempty"` // Who, and with Leader: it may be a copy, so it vouches for nobody
	Avoided  []string `json:",omitempty"` // likewise: the addresses that it avoids: see clusterjoin.Quarantine

	Measures moves.Measures    `json:",omitzero"`
	Spread   spreadkeys.Record `json:",omitzero"` // Who, Join

	Ties    *clusterjoin.DeploymentInfo `json:",omitempty"` // only for a node of another cluster, or of none
	Verdict clusterjoin.Verdict         `json:",omitzero"`  // on the asking process, if it belongs to the same cluster
}

// lists reports whether a node is a member of the answering node's cluster.
func (a *answer) lists(id raft.NodeID) bool {
	return slices.ContainsFunc(a.Members, func(p peer.Address) bool { return p.Node == id })
}

var errAnswer = errors.New("cannot decode the reply: the node runs a different version")

func encode(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic("cluster: " + err.Error())
	}
	return b
}

func parseAnswer(b []byte) (a answer, err error) {
	if json.Unmarshal(b, &a) != nil {
		return answer{}, errAnswer
	}
	return a, nil
}

// idText returns a node's id as clients see it.
func idText(id raft.NodeID) string { return hex.EncodeToString(id[:]) }

// answer answers a question of another node.
func (a *memberActor) answer(q asked) {
	var r question
	if json.Unmarshal(q.request, &r) != nil {
		q.reply(encode(answer{Refusal: "the question cannot be read: the nodes run different versions"}))
		return
	}
	out := answer{Member: !a.homeless(), Members: a.addresses(), Leader: a.metaLeader(), Removed: a.life.forgotten}
	out.Led = a.known().Led(groups.Meta)
	out.Verdict = a.m.judge(&q.from)
	foreign := q.from.Repl != a.m.self.Load().Repl
	stranger := foreign || !out.Verdict.Accepts()
	if !stranger && !a.homeless() {
		a.hearFellow(&q.from, r.Unproven, nil)
	}
	out.Unproven, out.Avoided = a.unproven(), a.quarantine().Avoided
	if foreign || a.homeless() {
		out.Ties = a.discovery.Deployment.Info(a.facts(), a.joinAddresses())
	}
	if stranger && (r.Kind == askRun || r.Kind == askTexts) { // the leader of its meta group had this address, or this node has been reset
		q.reply(encode(answer{Reply: noMetaLeader}))
		return
	}
	switch r.Kind {
	case askWho:
		out.Spread = a.offeredSpread()
		if r.Missed && foreign {
			a.missed(&q.from)
		}
		f := a.facts()
		out.Dump, out.Free, out.Claims = !out.Member && a.m.hasDump(), f.Free() || f.Creating(), a.discovery.Claims
		door := a.m.Door()
		out.Locked, out.Encrypted, out.Vacated = door.Locked, door.Encrypted, a.reuseGuard.Vacated
	case askCensus:
		if a.m.cfg.InMemory() {
			out.Census = a.answerPoll(&q.from, &r)
		}
	case askRelease:
		if !stranger && r.Group != groups.Meta && a.groups.Has(r.Group) {
			a.release(r.Group, func() { q.reply(encode(answer{})) })
			return
		}
	case askStops:
		out = answer{}
		if !stranger {
			a.mover.NoteStop(q.from.Node, a.now())
		}
	case askMeasures:
		if stranger {
			break
		}
		a.m.noteCopiesWaiting(r.Waiting)
		a.pinned = moves.NewNotice(r.Pinned, a.now())
		a.measure(func(own moves.Measures) { q.reply(encode(answer{Member: true, Measures: own})) })
		return
	case askDivide:
		out = answer{Member: !stranger}
		if !stranger {
			out.Refusal = a.divide(r.Group)
		}
	case askRecord, askVouch:
		out = answer{}
		if !stranger {
			a.m.answerHandover(&r, func(ok bool) { q.reply(encode(answer{Member: ok})) })
			return
		}
	case askSplitWaits:
		out = answer{}
		if !stranger {
			a.sealer.NoteWait(a.known(), groups.Shard(r.Group), r.Waiting)
		}
	case askSettings:
		if !stranger {
			a.answerSettings(&r, q.reply)
			return
		}
	case askMeet:
		reply := func(text string) { q.reply(encode(answer{Reply: text})) }
		a.whenCreated(reply, func() {
			if len(r.Args) != 1 || !a.facts().Free() {
				reply(notFree)
				return
			}
			if err := a.m.refuseSpread(r.Spread); err != nil {
				reply("-ERR the other node refuses: " + err.Error())
				return
			}
			a.moveTo(r.Args[0], reply)
		})
		return
	case askJoin:
		out.Spread = a.offeredSpread()
		if foreign { // a restarted node asks the addresses in join while its own cluster has no leader
			out.Refusal = "the node belongs to another cluster: use CLUSTER RESET and CLUSTER MEET to move it"
			break
		}
		if stranger {
			out.Refusal = contested
			break
		}
		if out.Leader == "" && a.groups.LeadsMeta() {
			a.admit(&r, q.reply)
			return
		}
		if out.Leader == "" && a.topo.Version != 0 {
			out.Refusal = leaderless
		}
	case askRun:
		if out.Leader == "" {
			a.run(r.Args, func(text string) { q.reply(encode(answer{Reply: text, Version: a.topo.Version})) })
			return
		}
	case askTexts:
		if out.Leader == "" {
			a.answerTexts(r.Entry, func(ans answer) { q.reply(encode(ans)) })
			return
		}
	default:
		out.Refusal = "the question is not known to the node: the nodes run different versions"
	}
	q.reply(encode(out))
}

// Errors of a response, beside those of the connection.
var (
	errAbsent    = errors.New("the node is not responding, so it was not asked")
	errOtherNode = errors.New("another node has taken over this node's address")
)

// response is the outcome of a question to one node.
type response struct {
	answer // it counts only if err is nil

	to   peer.Address
	from peer.Identity // the node that has answered, also with errOtherNode
	err  error
}

// askFunc is the type of memberActor.ask.
type askFunc func(address string, q question, then func(peer.Identity, answer, error))

// gather sends a question to some nodes at the same time. It calls then once, with a response for each node in their
// order, so the caller decides what a missing answer means. The timeout of ask bounds the wait.
//
// A node without an address is not asked, and gets errAbsent. Any node may answer for one without an id.
func gather(ask askFunc, nodes []peer.Address, q question, then func([]response)) {
	all, missing := make([]response, len(nodes)), len(nodes)
	if missing == 0 {
		then(nil)
	}
	for i, to := range nodes {
		record := func(from peer.Identity, ans answer, err error) {
			if err == nil && to.Node != (raft.NodeID{}) && to.Node != from.Node {
				err = errOtherNode
			}
			all[i] = response{answer: ans, to: to, from: from, err: err}
			missing--
			if missing == 0 {
				then(all)
			}
		}
		if to.Peer == "" {
			record(peer.Identity{}, answer{}, errAbsent)
			continue
		}
		ask(to.Peer, q, record)
	}
}
