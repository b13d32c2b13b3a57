package node

import (
	"slices"
	"strings"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/internal/level"
	"duva/resp"
)

// A script cannot wait for other actors or nodes. So a round whose scripts call INFO, or count the subscribers of a
// cluster that looks like one server, begins with a briefing, which collects these facts.

// countedOption makes PUBSUB CHANNELS reply with a script.ChannelList. Only other nodes may use it. From
// level.Listeners on, the names of a script.ChannelQuery may follow.
const countedOption = "counted"

// askChannels returns the command that asks another node for some channels.
func (n *Node) askChannels(q script.ChannelQuery) []byte {
	command := []string{"PUBSUB", "CHANNELS", "*", countedOption}
	if n.level() >= level.Listeners {
		command = append(command, q.Names...)
	}
	return resp.AppendCommandString(nil, command...)
}

// asksChannels returns the query of a call of PUBSUB CHANNELS, and reports whether the call is from askChannels.
func (c *Client) asksChannels(call *cache.Call) (q script.ChannelQuery, asks bool) {
	if len(call.Args) < 4 || !cache.Is(call.Args[3], countedOption) || !c.sess.Relays() {
		return q, false
	}
	return script.ChannelQuery{All: len(call.Args) == 4, Names: words(call.Args[4:])}, true
}

// wholeRound stands for all batches of a round that has not begun.
const wholeRound = -1

// brief begins the briefing of a round, and reports whether the round needs one. Emit then calls endBriefing.
func (c *Client) brief(w *work, batch int) bool {
	want, channels := w.round.Briefing()
	if want == nil && !channels {
		return false
	}
	w.briefed, w.briefFor = true, batch
	c.join.Add(1)
	c.node.collectFacts(want, w.round.BriefingChannels(), func(info script.InfoSections, list script.ChannelList) {
		w.round.Brief(info, list)
		c.join.Done()
	})
	return true
}

// endBriefing begins the round, or continues the batch, whose briefing is complete.
func (c *Client) endBriefing(w *work) {
	w.briefed = false
	w.round.Defer(c.node.now())
	if w.briefFor == wholeRound {
		c.begin(w)
		return
	}
	c.join.Add(1)
	c.post(w, w.briefFor)
}

// collectFacts calls then with some sections of INFO, and some channels of all nodes.
func (n *Node) collectFacts(want []string, q script.ChannelQuery, then func(script.InfoSections, script.ChannelList)) {
	a := n.nodeActor
	collect := func() {
		if q.Empty() {
			n.inNodeTurn(0, func() { then(a.infoSections(want), "") })
			return
		}
		n.gather(gathering{command: n.askChannels(q)}, func(replies []peerReply) {
			then(a.infoSections(want), a.allChannels(q, replies))
		})
	}
	if slices.ContainsFunc(want, func(name string) bool { return name != "server" }) {
		n.inquire(collect)
		return
	}
	collect()
}

// infoWords returns script.Store.InfoWords.
func infoWords() []string {
	all := []string{"default", "all", "everything"}
	for _, s := range sections {
		all = append(all, strings.ToLower(s.name))
	}
	return all
}

// infoSections returns the sections that some arguments of INFO in lower case select.
func (a *nodeActor) infoSections(want []string) (all script.InfoSections) {
	if want == nil {
		return ""
	}
	w := a.newFacts()
	for i, s := range sections {
		w.Reset()
		if text := a.writeSections(w, sections[i:i+1], want); text != "" {
			all = all.With(strings.ToLower(s.name), text, !s.asked)
		}
	}
	return all
}

// allChannels adds the replies to askChannels to the channels of this node. Like PUBLISH and PUBSUB outside of scripts,
// it leaves out the nodes that do not answer.
func (a *nodeActor) allChannels(q script.ChannelQuery, replies []peerReply) script.ChannelList {
	var others []script.ChannelList
	for _, r := range replies {
		if v := r.value(); v.Kind == resp.KindBulk {
			others = append(others, script.ChannelList(v.Text))
		}
	}
	return q.List(&a.channels).Plus(others)
}
