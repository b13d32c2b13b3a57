package session

import (
	"slices"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/acl"
	"duva/cluster/internal/level"
	"duva/resp"
)

// This file has the facts that a session gives to a script, and those that it takes from the script afterwards.

// hasConditions reports whether all nodes understand script.Conditions.
func hasConditions(routes *Routes) bool {
	return routes == nil || routes.Level >= level.ScriptConditions
}

// ScriptSettings are the settings of a node that concern scripts.
type ScriptSettings struct {
	Origins     script.Origins
	DebugLocal  bool // clients on this machine may use DEBUG
	DebugRemote bool // other clients may use it
	Followed    bool // see script.Conditions; it also applies to SWAPDB outside scripts
}

// SetScriptSettings puts settings in force for the scripts that begin afterwards. It may be called while sessions run.
func (sh *Shared) SetScriptSettings(settings ScriptSettings) { sh.scriptSettings.Store(&settings) }

// loadsKeys reports whether a row runs a script whose keys in KEYS may have to be loaded from their origins.
func (sh *Shared) loadsKeys(row *cache.Command) bool {
	p, _ := script.Of(row)
	return p != nil && sh.scriptSettings.Load().Origins != ""
}

// SetLocal sets whether the client is on the machine of the server.
func (s *Session) SetLocal(yes bool) { s.local = yes }

// unsealed returns the arguments of a script as its client has sent them. If another node has forwarded the script, it also returns the
// result of setClientConditions on that node.
func (s *Session) unsealed(args [][]byte) (_ [][]byte, forwarded script.Conditions) {
	if !s.trusted() {
		return args, forwarded
	}
	forwarded, first := script.Unseal(args[1])
	if len(first) < len(args[1]) {
		args = slices.Clone(args) // the session may look at the command again
		args[1] = first
	}
	return args, forwarded
}

// setClientConditions sets the conditions that depend on the client.
func (s *Session) setClientConditions(c *script.Conditions, p *script.Script, args [][]byte) {
	if w := s.division.singleSweeping(); w != nil && w.sweep.Privileged() {
		return
	}
	if names := s.shared.Names; names != nil && s.user != nil {
		c.User, c.Rules = s.user.Name(), s.user.PermissionsWith(names.Rules())
	} else if s.bound {
		c.User, c.Rules = s.user.Name(), s.user.Permissions()
	}
	if settings := s.shared.scriptSettings.Load(); settings.DebugRemote || settings.DebugLocal && s.local {
		c.Debug = p.MayDebug(args)
	}
}

// invoked is an invocation in a round.
type invoked struct {
	script.Invocation
	session *Session
	user    string // a later AUTH in the round may change that of the session

	briefing briefing // that it still needs
}

// rowOf returns the row that runs a script for the client. It completes c, the conditions from unsealed.
func (s *Session) rowOf(
	r *Round, p *script.Script, cmd *cache.Command, form script.Form, args [][]byte, c *script.Conditions,
) *cache.Command {
	row := p.Row(cmd, form)
	if !s.trusted() {
		s.setClientConditions(c, p, args)
	}
	settings := s.shared.scriptSettings.Load()
	c.Origins, c.Followed = settings.Origins, settings.Followed
	c.OneDatabase = hasConditions(r.routes) && s.shared.OneDatabase(r.routes)
	c.ExpectsAll = !p.Confined && s.expectsMoreKeys(r.routes, form)
	needs, scripts := p.Needs(args), s.shared.Scripts
	if !needs.Channels.Empty() && row.Flags&cache.Write != 0 && scripts.Logged.Load() && scripts.Channels != nil {
		c.Channels = needs.Channels.List(scripts.Channels)
	}
	tracks, traces := s.remembers(), s.shared.Monitored != nil && s.shared.Monitored()
	refusable := !hasConditions(r.routes) && p.Grows && row.Flags&cache.Write != 0 // nothing can be refused inside the script
	briefing := s.briefingFor(r, needs)
	needsFacts := *c != script.Conditions{} || briefing.needed()
	if !needsFacts && !tracks && !traces && !refusable && !s.shared.auditsScript(p) {
		return row
	}
	in := r.invoke()
	in.session, in.Script, in.Conditions, in.Tracks, in.Traces = s, p, *c, tracks, traces
	in.Audits, in.user, in.briefing = s.shared.audited, s.userName(), briefing
	if row = in.Row(cmd, form); refusable {
		row.Flags |= cache.DenyOOM
	}
	return row
}

// expectsMoreKeys reports whether the client takes the cluster for one server, but its script sees only some shards.
func (s *Session) expectsMoreKeys(to *Routes, form script.Form) bool {
	switch {
	case to == nil, !s.relay && !s.shared.forwards.Load():
		return false
	case !to.Member && form == script.Pure:
		return true
	case to.Level < level.WholeScans:
		return false
	case to.Layout.Numbers() == 1:
		return form == script.Pure && !to.Shards[0].Led && !to.Shards[0].Held
	}
	return form != script.Pure || !to.leadsAll()
}

// readsOnlyShard reports whether a script without keys may read this node's replica of the only shard, and its client
// expects the newest keys. It then waits in that shard like any read. It does not travel to the leader, because its
// cursors would not survive a failover there. to and p may be nil.
func (s *Session) readsOnlyShard(to *Routes, p *script.Script) bool {
	return p != nil && !p.Confined && s.shared.forwards.Load() &&
		to != nil && to.Member && to.Layout.Numbers() == 1 && (to.Shards[0].Led || to.Shards[0].Held)
}

// txnReadsOnlyShard is readsOnlyShard for a transaction without keys.
func (s *Session) txnReadsOnlyShard(to *Routes, t *transaction) bool {
	return to != nil && slices.ContainsFunc(t.queue, func(q queued) bool {
		if q.cmd.Scope != cache.ScopeScript {
			return false
		}
		args, _ := s.unsealed(q.args)
		p, _ := s.scriptOf(q.cmd, args)
		return s.readsOnlyShard(to, p)
	})
}

// invoke returns an empty invocation, which is valid until Reset.
func (r *Round) invoke() *invoked {
	if r.invoked == len(r.invocations) {
		r.invocations = append(r.invocations, new(invoked))
	}
	r.invoked++
	return r.invocations[r.invoked-1]
}

// resetInvocations empties the invocations.
func (r *Round) resetInvocations() {
	for _, in := range r.invocations[:r.invoked] {
		*in = invoked{}
	}
	r.invoked = 0
}

// denialReasons translates the reasons of package script.
var denialReasons = [...]acl.Reason{script.DeniedCommand: acl.Command, script.DeniedKey: acl.Key, script.DeniedChannel: acl.Channel,
	script.DeniedDatabase: acl.Database}

// noteDenials passes the denials of a script that has run to its session: see TakeDenials.
func (r *Round) noteDenials(c *call) {
	_, in := script.Of(c.Cmd)
	if in == nil || len(in.Denials) == 0 {
		return
	}
	s := r.invocations[0].session // only a shared round has several sessions, and it has no invocations
	s.noteScriptDenials(in.Denials, in.Conditions.User)
}

// noteScriptDenials notes the commands that a user's script was not allowed to run.
func (s *Session) noteScriptDenials(denials []script.Denial, user string) {
	for _, d := range denials {
		denial := acl.NewDenial(denialReasons[d.Of], false, []byte(d.Object), string([]byte(user)))
		denial.Scripted = true
		s.noteDenial(denial)
	}
}

// scriptRights checks the commands of a script as a session checks those of its client.
type scriptRights struct{ user *acl.User }

// Refuses implements script.Rights.
func (r scriptRights) Refuses(db int, cmd *cache.Command, args [][]byte) (d script.Denial, refused bool) {
	switch refusal := r.user.CheckIn(db, cmd, args); refusal.Reason {
	case acl.Command:
		return script.Denial{Of: script.DeniedCommand, Object: cmd.Name}, true
	case acl.Key:
		return script.Denial{Of: script.DeniedKey, Object: string(args[refusal.At])}, true
	case acl.Database:
		return script.Denial{Of: script.DeniedDatabase, Object: string(refusal.Object(cmd, args))}, true
	case acl.Channel:
		return script.Denial{Of: script.DeniedChannel, Object: string(args[refusal.At])}, true
	}
	if cmd.Scope == cache.ScopePatterns && cmd.Patterns(args) != "" && !r.user.AllowsAllKeysIn(db, cmd) {
		return script.Denial{Of: script.DeniedKey, Object: "*"}, true
	}
	return d, false
}

// AnswerScript runs a command of a script that a session would answer without looking at its client: COMMAND, LOLWUT, READONLY and the
// like. It reports whether the command is one of them. Any goroutine may call it.
func (sh *Shared) AnswerScript(cmd *cache.Command, args [][]byte, out *resp.Reply) bool {
	run, ok := cmd.Handler.(handler)
	if ok {
		run(&Session{shared: sh, proto: out.Proto}, args, out)
	}
	return ok
}

// flagsOf returns the flags of a command. Those of EVAL and its relatives depend on the flags of the script.
func (s *Session) flagsOf(cmd *cache.Command, args [][]byte) cache.Flags {
	if cmd.Scope != cache.ScopeScript || cmd.Flags&cache.ReadOnly != 0 {
		return cmd.Flags
	}
	args, _ = s.unsealed(args)
	p, fault := s.scriptOf(cmd, args)
	if fault != "" {
		return cmd.Flags
	}
	return p.Flags(cmd)
}

// mayWrite reports whether a command may change keys. flags is the result of flagsOf.
func mayWrite(cmd *cache.Command, flags cache.Flags) bool {
	return flags&cache.Write != 0 || cmd.Scope == cache.ScopeScript && flags&cache.ReadOnly == 0
}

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
