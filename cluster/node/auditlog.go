package node

import (
	"context"
	"log/slog"
	"strconv"
	"sync"

	"duva/cluster/internal/command/auditlog"
)

// auditLimit limits the lines of the audit log, so that a client that repeats a command cannot fill the disk. The lines
// are rare, so the drivers of all clients share one lock.
type auditLimit struct {
	mu sync.Mutex
	auditlog.Limiter
}

// logAudit writes the new records of the client's session.
func (c *Client) logAudit() {
	for _, r := range c.sess.TakeAudit(c.work.round) {
		c.logRecord(r)
	}
}

// AuditRequest writes a line of the audit log for an HTTP request of the client's user. status is 0 unless the request
// was refused or has failed.
func (c *Client) AuditRequest(path, request string, outcome auditlog.Outcome, status int) {
	r := auditlog.Record{Kind: auditlog.Kind{Action: path, Outcome: outcome, User: c.sess.User().Name()}, Command: request}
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

// logOmittedAudits writes the number of records that have got no line in the last second.
func (a *nodeActor) logOmittedAudits() {
	limit := &a.watched.audit
	limit.mu.Lock()
	omitted := limit.Reset()
	limit.mu.Unlock()
	for _, count := range omitted {
		a.node.writeAudit(count.Kind, slog.Int("omitted", count.Records))
	}
}

// writeAudit writes a line of the audit log. It is no warning, but loglevel warning, which is common in production,
// must not lose it.
func (n *Node) writeAudit(k auditlog.Kind, facts ...slog.Attr) {
	ctx, handler := context.Background(), n.ports.Logger.Handler()
	if !handler.Enabled(ctx, slog.LevelWarn) {
		return
	}
	line := slog.NewRecord(n.sys.Now(), slog.LevelInfo, "audit", 0)
	line.Add("action", k.Action, "outcome", string(k.Outcome), "user", k.User)
	line.AddAttrs(facts...)
	_ = handler.Handle(ctx, line) // the log counts the lines that it loses
}
