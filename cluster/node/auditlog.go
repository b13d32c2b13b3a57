package node

import (
	"context"
	"log/slog"
	"strconv"
	"sync"

	"duva/cluster/session/auditlog"
)

// auditLimit rate-limits the audit log, so that a client cannot fill the disk by repeating a command. Audit records are
// rare, so all clients share one lock.
type auditLimit struct {
	mu sync.Mutex
	auditlog.Limiter
}

// logAudit writes the session's pending audit records.
func (c *Client) logAudit() {
	for _, r := range c.sess.TakeAudit(c.work.round) {
		c.logRecord(r)
	}
}

// AuditRequest writes an audit record for an HTTP request made by the client's user. status is 0 unless the request was
// rejected or failed.
func (c *Client) AuditRequest(path, request string, outcome auditlog.Outcome, status int) {
	r := auditlog.Record{
		Action: path, Outcome: outcome, User: c.sess.User().Name(),
		Command: request,
	}
	if status != 0 {
		r.Error = strconv.Itoa(status)
	}
	c.logRecord(r)
}

func (c *Client) logRecord(r auditlog.Record) {
	limit := &c.node.nodeActor.watched.audit
	limit.mu.Lock()
	admitted := limit.Admit(r.Kind)
	limit.mu.Unlock()
	if !admitted {
		return
	}
	facts := []slog.Attr{slog.String("address", c.addr), slog.Int("db", r.DB), slog.String("command", r.Command)}
	if r.Script != "" {
		facts = append(facts, slog.String("script", r.Script))
	}
	if r.Error != "" {
		facts = append(facts, slog.String("error", r.Error))
	}
	if c.sess.Relays() {
		facts = append(facts, slog.Bool("forwarded", true))
	}
	c.node.writeAudit(r.Kind, facts...)
}

// logOmittedAudits logs how many records the rate limit has suppressed in the last second.
func (a *nodeActor) logOmittedAudits() {
	limit := &a.watched.audit
	limit.mu.Lock()
	omitted := limit.Reset()
	limit.mu.Unlock()
	for _, count := range omitted {
		a.node.writeAudit(count.Kind, slog.Int("omitted", count.Records))
	}
}

// writeAudit writes a line to the audit log. The line has level Info, but is also written under loglevel warning, which
// is common in production.
func (n *Node) writeAudit(k auditlog.Kind, facts ...slog.Attr) {
	ctx, handler := context.Background(), n.ports.Logger.Handler()
	if !handler.Enabled(ctx, slog.LevelWarn) {
		return
	}
	line := slog.NewRecord(n.sys.Now(), slog.LevelInfo, "audit", 0)
	line.Add("action", k.Action, "outcome", string(k.Outcome), "user", k.User)
	line.AddAttrs(facts...)
	_ = handler.Handle(ctx, line) // the logger counts any lines that it drops
}
