package session

import (
	"duva/cache/script"
	"duva/cluster/internal/level"
)

// briefing names the conditions of a script that the session cannot know, because other actors or nodes have them.
type briefing struct {
	sections []string // of INFO
	channels bool     // of the other nodes
	far      bool     // the script is for another node, which briefs it: see Recall
}

func (b briefing) needed() bool { return b.sections != nil || b.channels }

// briefingFor returns the briefing that a call of a script needs.
func (s *Session) briefingFor(r *Round, p *script.Script, args [][]byte) briefing {
	if r.routes != nil && r.routes.Level < level.Briefings {
		return briefing{}
	}
	b := briefing{sections: p.Sections(), far: r.legs.admitting}
	if r.routes != nil && len(r.routes.Peers) > 0 && s.shared.LooksStandalone() {
		b.channels, _ = p.Mentions(args[3:])
	}
	return b
}

// Briefing returns the facts that the scripts of a round need: sections of INFO, and the channels of all nodes. If
// there are any, call Brief before the round begins.
func (r *Round) Briefing() (sections []string, channels bool) {
	for _, in := range r.invocations[:r.invoked] {
		if !in.briefing.far {
			sections, channels = append(sections, in.briefing.sections...), channels || in.briefing.channels
		}
	}
	return sections, channels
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
		if in.briefing.channels {
			in.Conditions.Channels = channels
		}
		in.briefing = briefing{}
	}
}
