package node

import (
	"slices"
	"strings"

	"duva/cache"
	"duva/cache/script"
	"duva/resp"
)

// A script cannot wait for other actors or nodes. So a round whose scripts call INFO, or count the subscribers of a
// cluster that looks like one server, begins with a briefing, which collects these facts.

// countedOption makes PUBSUB CHANNELS reply with a script.ChannelList. Only other nodes may use it.
const countedOption = "counted"

var askChannels = resp.AppendCommandString(nil, "PUBSUB", "CHANNELS", "*", countedOption)

// asksChannels reports whether a call of PUBSUB CHANNELS is askChannels.
func (c *Client) asksChannels(call *cache.Call) bool {
	return len(call.Args) == 4 && cache.Is(call.Args[3], countedOption) && c.sess.Relays()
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
	c.node.collectFacts(want, channels, func(info script.InfoSections, list script.ChannelList) {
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

// collectFacts calls then with some sections of INFO, and if asked with the channels of all nodes.
func (n *Node) collectFacts(want []string, channels bool, then func(script.InfoSections, script.ChannelList)) {
	a := n.nodeActor
	collect := func() {
		if !channels {
			n.inNodeTurn(0, func() { then(a.infoSections(want), "") })
			return
		}
		n.gather(gathering{command: askChannels}, func(replies []peerReply) {
			then(a.infoSections(want), a.allChannels(replies))
		})
	}
	if slices.ContainsFunc(want, func(name string) bool { return name != "server" }) {
		n.inquire(collect)
		return
	}
	collect()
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
func (a *nodeActor) allChannels(replies []peerReply) script.ChannelList {
	var others []script.ChannelList
	for _, r := range replies {
		if v := r.value(); v.Kind == resp.KindBulk {
			others = append(others, script.ChannelList(v.Text))
		}
	}
	return script.ListChannels(&a.channels).Plus(others)
}
