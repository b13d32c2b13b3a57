package session

import (
	"duva/cache/script"
	"duva/cluster/internal/level"
)

// briefing names the conditions of a script that the session cannot know, because other actors or nodes have them.
type briefing struct {
	sections []string            // of INFO
	channels script.ChannelQuery // of all nodes
	far      bool                // the script is for another node, which briefs it: see Recall
}

func (b briefing) needed() bool { return b.sections != nil || !b.channels.Empty() }

// briefingFor returns the briefing that a call of a script needs.
func (s *Session) briefingFor(r *Round, needs script.Needs) briefing {
	if r.routes != nil && r.routes.Level < level.Briefings {
		return briefing{}
	}
	b := briefing{sections: needs.Sections, far: r.legs.admitting}
	if r.routes != nil && len(r.routes.Peers) > 0 && s.shared.LooksStandalone() {
		b.channels = needs.Channels
	}
	return b
}

// Briefing returns the facts that the scripts of a round need: sections of INFO, and the channels of all nodes. If
// there are any, call Brief before the round begins.
func (r *Round) Briefing() (sections []string, channels bool) {
	for _, in := range r.invocations[:r.invoked] {
		if !in.briefing.far {
			sections = append(sections, in.briefing.sections...)
			channels = channels || !in.briefing.channels.Empty()
		}
	}
	return sections, channels
}

// BriefingChannels returns the channels that Briefing asks for.
func (r *Round) BriefingChannels() (q script.ChannelQuery) {
	for _, in := range r.invocations[:r.invoked] {
		if !in.briefing.far {
			q.Add(in.briefing.channels)
		}
	}
	return q
}

// Recall makes Briefing include the scripts that were meant for other nodes. Call it before a batch that has left its
// leg runs here, because this node has become the leader.
func (r *Round) Recall() {
	for _, in := range r.invocations[:r.invoked] {
		in.briefing.far = false
	}
}

// Brief gives the scripts of a round the facts that they need.
func (r *Round) Brief(info script.InfoSections, channels script.ChannelList) {
	for _, in := range r.invocations[:r.invoked] {
		if in.briefing.far {
			continue
		}
		if in.briefing.sections != nil {
			in.Conditions.Info = info
		}
		if !in.briefing.channels.Empty() {
			in.Conditions.Channels = channels
		}
		in.briefing = briefing{}
	}
}

// dropBriefedInfo reports whether the newest invocation of the round, if in is not nil, needs sections of INFO. It then
// takes no part in the briefing of this round.
func (r *Round) dropBriefedInfo(in *script.Invocation) bool {
	if in == nil || r.invocations[r.invoked-1].briefing.sections == nil {
		return false
	}
	r.invocations[r.invoked-1].briefing = briefing{}
	return true
}
