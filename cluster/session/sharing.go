package session

import (
	"duva/cache"
	"duva/cache/script"
	"duva/resp"
)

// ShortBytes is the length of the longest command in a shared round. For longer ones, the copy of the arguments costs more than the
// round saves.
const ShortBytes = 1 << 10

// loggedBytes replaces ShortBytes on a node with a log, where a round saves an entry, too.
const loggedBytes = 8 << 10

// Short reports whether a command of some length may join a shared round.
func (sh *Shared) Short(bytes int) bool {
	return bytes <= ShortBytes || bytes <= loggedBytes && (sh.Logged() || sh.routes.Load() != nil)
}

// Single is a command that can join a shared round. It may be used again and again.
type Single struct {
	Cmd    *cache.Command
	Target int     // of all its keys: see Round.Targets
	Routes *Routes // by which Aim has chosen the target

	args  [][]byte // they alias the input
	keys  []cache.Key
	trial Round // in which sharedRow prepares a script
}

// Keys returns the keys of the command.
func (a *Single) Keys() []cache.Key { return a.keys }

// Plain reports whether a command of the session may join a shared round. Only rounds of the session itself change the answer.
func (s *Session) Plain() bool {
	return s.inside && !s.closing && s.held == nil && s.readmitted == nil && s.multi == nil && s.tracking == 0 &&
		s.mute == (mute{}) &&
		!s.monitor && !s.subscribed && s.pause == (pause{}) && s.parser.Idle()
}

// Aim parses the input of a session that is Plain. It returns false, and the session has not changed, unless the input is a
// single short command whose keys have one target. All other commands, wrong ones for example, need a round of their own.
func (s *Session) Aim(a *Single, input []byte) bool {
	if !s.shared.Short(len(input)) || s.shared.gate.Load() != 0 || s.shared.users.Load() != s.users {
		return false
	}
	args, rest, ok := resp.CutCommand(a.args[:0], input)
	a.args = args
	if !ok || len(rest) > 0 {
		return false
	}
	cmd := s.shared.Table.Lookup(args[0])
	if cmd == nil || cmd.Sub != nil || !cmd.AllowsArity(len(args)) || cmd.Flags&cache.Blocking != 0 {
		return false
	}
	if !s.allows(cmd, args) || s.shared.Names != nil && s.shared.Names.Hides(cmd) {
		return false
	}
	a.Routes = s.adopt()
	if cmd.Scope == cache.ScopeScript && a.Routes == nil && !s.shared.Logged() { // a log batches scripts by itself
		cmd = s.sharedRow(&a.trial, cmd, args)
	}
	if cmd.Scope != cache.ScopeKeys {
		return false
	}
	a.Cmd, a.keys = cmd, a.keys[:0]
	if a.Routes != nil {
		if text, waits := s.redirect(a.Routes, cmd, args); text != "" || waits {
			return false
		}
	}
	a.Target = s.locate(a.Routes, &a.keys, cmd, args)
	if a.Routes != nil {
		a.Target = shardOf(a.keys)
	}
	return a.Target != several && len(a.keys) > 0
}

// sharedRow returns the row of a script that is quick and needs no facts of its client. Otherwise it returns cmd.
func (s *Session) sharedRow(trial *Round, cmd *cache.Command, args [][]byte) *cache.Command {
	if s.bound || s.trusted() {
		return cmd
	}
	p, fault := s.scriptOf(cmd, args)
	if fault != "" || !s.shared.isQuick(p) {
		return cmd
	}
	row, fault := s.prepareScript(trial, p, cmd, args, new(script.Conditions), false)
	if fault != "" || trial.invoked > 0 {
		trial.resetInvocations()
		return cmd
	}
	return row
}

// isQuick reports whether the other clients of a shared round can wait for a script. It need not be brief, because
// such a round has only one batch: it can stop after a long reply, and TIME rises in the order of its calls.
func (sh *Shared) isQuick(p *script.Script) bool {
	for _, cmd := range p.Commands {
		if t := sh.traits[cmd.ID]; t&lasts != 0 && t&glances == 0 {
			return false
		}
	}
	return p.Straight()
}

// Full reports whether no other session can join the shared round.
func (r *Round) Full() bool { return len(r.calls) >= maxCalls }

// Join adds a command to a shared round, and copies its arguments. All sessions of a round have the same protocol version. Their
// commands have the same routes and the same target, but writes to a log may have different targets: see Shared.SetLogged.
func (r *Round) Join(s *Session, a *Single, micros int64, seed uint64) {
	s.micros, s.last, r.routes = micros, a.Cmd, a.Routes
	if r.args == nil {
		r.args = new(arguments)
	}
	args, first := r.args.copy(a.args), len(r.keys)
	for i, k := range a.keys {
		k.Bytes = args[a.Cmd.KeyAt(args, i)]
		r.keys = append(r.keys, k)
	}
	c := s.addData(r, a.Cmd, args, r.keys[first:len(r.keys):len(r.keys)], seed)
	c.Divisible = a.Cmd.Flags&cache.Write == 0 // see Settle
	r.kind = Spread
	c.by = r.need(a.Target)
	r.batch(c, s.proto)
}

// arguments has copies of the arguments of a shared round.
type arguments struct {
	text []byte   // end to end
	list [][]byte // slices of text
}

// copy copies the arguments of one command.
func (a *arguments) copy(args [][]byte) [][]byte {
	size := 0
	for _, arg := range args {
		size += len(arg)
	}
	if cap(a.text)-len(a.text) < size { // the earlier arguments stay where they are
		a.text = make([]byte, 0, max(2*cap(a.text), size, ShortBytes))
	}
	first := len(a.list)
	for _, arg := range args {
		from := len(a.text)
		a.text = append(a.text, arg...)
		a.list = append(a.list, a.text[from:len(a.text):len(a.text)])
	}
	return a.list[first:len(a.list):len(a.list)]
}

func (a *arguments) reset() {
	clear(a.list)
	a.text, a.list = a.text[:0], a.list[:0]
}

// Close completes a shared round and returns its kind: Spread, or Log.
func (r *Round) Close(sh *Shared) Kind {
	if sh.logged.Load() && r.writes() {
		r.gather()
	}
	return r.kind
}

// longAnswer is the length from which Answer should not unpack a reply at once.
const longAnswer = 1 << 20

// Settle finds the commands of a shared round that their sessions have to run alone, because the batch has stopped before them: at
// a pause, for example, or when its replies were long. They have had no effect. A read whose reply has a remainder runs again, too,
// because only a round of its own can send a reply in parts. So does one whose reply is long and may be packed.
func (r *Round) Settle() {
	b := &r.batches[0]
	if b.First == nil && b.Rests == 0 && b.Reply.Shared() == 0 {
		return
	}
	stopped := false
	for i := range r.calls {
		c := &r.calls[i]
		stopped = stopped || &c.Call == b.First
		reads := c.Cmd.Flags&cache.ReadOnly != 0 && c.Cmd.Handler == nil
		if stopped || c.Remainder != nil || reads && b.Reply.Shared() > 0 && b.Reply.Span(c.From, c.To) > longAnswer {
			c.refused, c.From, c.To = true, resp.Mark{}, resp.Mark{} // the reply may have been removed
		}
	}
	if b.First != nil && b.First.Job != nil {
		b.First.Job.Abandon()
	}
	b.First = nil
}

// Answer appends the next reply of a shared round to out. s is the session that has sent the command: call Answer for all sessions, in
// the order of Join. If ran is false, there is no reply, and the session runs the command in its next round.
func (r *Round) Answer(s *Session, out []byte) (_ []byte, ran bool) {
	c := &r.calls[r.emitted]
	r.emitted++
	if !c.refused {
		return r.batches[0].Reply.AppendRange(out, c.From, c.To), true
	}
	s.Repeat(cloneArgs(c.Args), false)
	return out, false
}

// Time returns when the command of the next Answer has taken effect, in milliseconds since the epoch.
func (r *Round) Time() int64 { return r.calls[r.emitted].Now }

// Number returns the place of a call in the round, from 0 on.
func (r *Round) Number(c *cache.Call) int {
	for i := range r.calls {
		if &r.calls[i].Call == c {
			return i
		}
	}
	panic("session: the call is not in the round")
}

// Lengthy reports whether a command of the round may keep the goroutine that starts it for long: a command for the node that is not fast, or a
// script, unless scripts run elsewhere.
func (r *Round) Lengthy(scriptsElsewhere bool) bool {
	for i := range r.calls {
		if cmd := r.calls[i].Cmd; cmd != nil && (cmd.Scope == cache.ScopeNode && cmd.Flags&cache.Fast == 0 || cmd.Scope == cache.ScopeScript && !scriptsElsewhere) {
			return true
		}
	}
	return false
}
