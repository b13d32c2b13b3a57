package session

import (
	"cmp"
	"slices"
	"strings"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/internal/command/auditlog"
)

// audit is the state of a session while it has commands for the audit log. A round or a transaction bounds it.
type audit struct {
	next    *cache.Command    // admit is looking at this command; nil: it is not
	at      int               // the number that its call gets in the round
	records []auditlog.Record // for TakeAudit
	open    []openCall        // accepted commands without a result, in their order
}

// openCall outlives its round if the command is divided, or repeated for another leader. Its call is the first one in
// each of these rounds.
type openCall struct {
	auditlog.Record
	at int
}

func (s *Session) auditState() *audit {
	if s.audit == nil {
		s.audit = new(audit)
	}
	return s.audit
}

// Auditing reports whether the driver has to call TakeAudit: after Next, and after Round.Count.
func (s *Session) Auditing() bool { return s.audit != nil }

// TakeAudit returns the new records for the audit log.
func (s *Session) TakeAudit(r *Round) (records []auditlog.Record) {
	a := s.audit
	records, a.records = a.records, nil
	for ; len(a.open) > 0; a.open = a.open[1:] {
		c := a.open[0]
		if r.exec.on && c.at >= len(r.calls) { // the transaction has ended with an error or a null
			c.Error = cmp.Or(r.errorCode(r.exec.header), "WATCH")
		} else if c.at < r.counted {
			c.Error = r.errorCode(c.at)
		} else {
			return records
		}
		if c.Error != "" {
			c.Outcome = auditlog.Failed
			records = append(records, c.Record)
		}
	}
	s.audit = nil
	return records
}

// errorCode returns the first word of the error of a call that has run, or "".
func (r *Round) errorCode(at int) string {
	c := &r.calls[at]
	reply, _ := r.ran(c)
	if !reply.Failed(c.From, c.To) {
		return ""
	}
	return string(reply.Code(c.From))
}

// audits reports whether this session logs a command. The client's node has logged a forwarded one.
func (s *Session) audits(cmd *cache.Command) bool {
	return s.shared.audited[cmd.ID] && s.division == nil && !s.trusted()
}

// beginAudit notes that admit looks at a command for the audit log.
func (s *Session) beginAudit(r *Round, cmd *cache.Command) {
	a := s.auditState()
	a.next, a.at = cmd, len(r.calls)
}

// endAudit makes the record for the command of beginAudit, if there is one and the round has taken it.
func (s *Session) endAudit(r *Round, args [][]byte, admitted bool) {
	a := s.audit
	cmd := a.next
	a.next = nil
	switch {
	case cmd == nil || !admitted || auditlog.Exempt(cmd, args):
	case len(a.open) > 0 && a.open[len(a.open)-1].at == a.at: // it is repeated
	case a.at < len(r.calls) && r.calls[a.at].refused:
		record := newRecord(s.userName(), s.nextDatabase(), cmd, args)
		record.Outcome, record.Error = auditlog.Refused, r.errorCode(a.at)
		a.records = append(a.records, record)
	case s.multi == nil: // a queued command is accepted with its EXEC
		s.auditAccepted(a.at, s.db, cmd, args)
	}
}

// auditAccepted makes the record for a command that is about to run as the call with the number at.
func (s *Session) auditAccepted(at, db int, cmd *cache.Command, args [][]byte) {
	if auditlog.Exempt(cmd, args) {
		return
	}
	a, record := s.auditState(), newRecord(s.userName(), db, cmd, args)
	a.records, a.open = append(a.records, record), append(a.open, openCall{record, at})
}

func newRecord(user string, db int, cmd *cache.Command, args [][]byte) auditlog.Record {
	kind := auditlog.Kind{Action: cmd.Name, Outcome: auditlog.Accepted, User: user}
	return auditlog.Record{Kind: kind, DB: db, Command: auditlog.Show(cmd.Name, args)}
}

// userName returns "" if the client has yet to authenticate, or is another node.
func (s *Session) userName() string {
	if s.user == nil || s.Locked() {
		return ""
	}
	return s.user.Name()
}

// auditsScript reports whether a script may run a command for the audit log.
func (sh *Shared) auditsScript(p *script.Script) bool {
	return !p.Confined || slices.ContainsFunc(p.Commands, func(cmd *cache.Command) bool { return sh.audited[cmd.ID] })
}

var scriptOutcomes = [...]auditlog.Outcome{
	script.Succeeded: auditlog.Accepted, script.Refused: auditlog.Refused, script.Failed: auditlog.Failed,
}

// auditScript makes the records for the commands of a script that has run.
func (r *Round) auditScript(c *call) {
	_, in := script.Of(c.Cmd)
	if in == nil || len(in.Audited) == 0 {
		return
	}
	by := r.invocations[slices.IndexFunc(r.invocations, func(i *invoked) bool { return &i.Invocation == in })]
	a, user := by.session.auditState(), cmp.Or(by.user, strings.Clone(in.Conditions.User))
	for _, ran := range in.Audited {
		record := newRecord(user, ran.DB, ran.Cmd, ran.Args)
		record.Outcome, record.Script = scriptOutcomes[ran.Outcome], in.Script.Digest
		a.records = append(a.records, record)
	}
}
