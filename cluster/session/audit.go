package session

import (
	"cmp"
	"slices"
	"strings"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/session/auditlog"
)

// audit is a session's state while it has commands to record in the audit log. Its size is limited by the size of a
// round (the commands that a session runs together) or a transaction.
type audit struct {
	next    *cache.Command    // the command that admit is processing, or nil
	at      int               // index in the round that this command's call will have
	records []auditlog.Record // finished records, which TakeAudit returns
	open    []openCall        // accepted commands that have no result yet, in order
}

// openCall is an accepted command that has no result yet. It outlives its round if the command is divided into parts,
// or is retried on another leader. Its call is then the first one in each of those rounds.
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

// Auditing reports whether the driver must call TakeAudit. The driver checks this after Next and after Round.Count.
func (s *Session) Auditing() bool { return s.audit != nil }

// TakeAudit returns the new records for the audit log.
func (s *Session) TakeAudit(r *Round) (records []auditlog.Record) {
	a := s.audit
	records, a.records = a.records, nil
	for ; len(a.open) > 0; a.open = a.open[1:] {
		c := a.open[0]
		// The transaction did not run, so EXEC replied with an error, or with null because of WATCH.
		if r.exec.on && c.at >= len(r.calls) {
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

// errorCode returns the first word of the error reply to call at, which must have run. It returns "" if the call
// succeeded.
func (r *Round) errorCode(at int) string {
	c := &r.calls[at]
	reply, _ := r.ran(c)
	if !reply.Failed(c.From, c.To) {
		return ""
	}
	return string(reply.Code(c.From))
}

// audits reports whether this session records cmd in the audit log. It does not record the parts of a divided command,
// or a forwarded command, which the client's node has already recorded.
func (s *Session) audits(cmd *cache.Command) bool {
	return s.shared.audited[cmd.ID] && s.division == nil && !s.trusted()
}

// beginAudit records that admit has started to process an audited command.
func (s *Session) beginAudit(r *Round, cmd *cache.Command) {
	a := s.auditState()
	a.next, a.at = cmd, len(r.calls)
}

// endAudit creates the record for the command passed to beginAudit, if there is one and the round admitted it.
func (s *Session) endAudit(r *Round, args [][]byte, admitted bool) {
	a := s.audit
	cmd := a.next
	a.next = nil
	switch {
	case cmd == nil || !admitted || auditlog.Exempt(cmd, args):
	case len(a.open) > 0 && a.open[len(a.open)-1].at == a.at: // a retry, already recorded
	case a.at < len(r.calls) && r.calls[a.at].refused:
		record := newRecord(s.userName(), s.nextDatabase(), cmd, args)
		record.Outcome, record.Error = auditlog.Refused, r.errorCode(a.at)
		a.records = append(a.records, record)
	case s.multi == nil: // inside MULTI, the command is recorded at EXEC instead
		s.auditAccepted(a.at, s.db, cmd, args)
	}
}

// auditAccepted creates the record for a command that is about to run. at is the index of its call in the round.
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

// userName returns the name of the client's user, or "" if the client is unauthenticated, another node or the server
// itself.
func (s *Session) userName() string {
	if s.user == nil || s.Locked() {
		return ""
	}
	return s.user.Name()
}

// auditsScript reports whether script p may run an audited command.
func (sh *Shared) auditsScript(p *script.Script) bool {
	return !p.Confined || slices.ContainsFunc(p.Commands, func(cmd *cache.Command) bool { return sh.audited[cmd.ID] })
}

var scriptOutcomes = [...]auditlog.Outcome{
	script.Succeeded: auditlog.Accepted, script.Refused: auditlog.Refused, script.Failed: auditlog.Failed,
}

// auditScript creates the records for the commands that a script ran.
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
