package console

import (
	"net/http"

	"duva/cluster/session/auditlog"
)

// auditedReply is the ResponseWriter for a request that is recorded in the audit log. An error is logged as a refusal
// until accept has been called, and as a failure afterwards.
type auditedReply struct {
	http.ResponseWriter
	client        *localClient
	path, request string
	onError       auditlog.Outcome
}

// audited wraps a route so that it writes to an auditedReply.
func audited(
	route func(*auditedReply, *http.Request, *localClient),
) func(http.ResponseWriter, *http.Request, *localClient) {
	return func(w http.ResponseWriter, r *http.Request, v *localClient) {
		route(&auditedReply{w, v, r.URL.Path, r.Method + " " + r.URL.Path, auditlog.Refused}, r, v)
	}
}

// accept logs that the request has been accepted. query must be "" or already validated, because an invalid one may
// contain a secret.
func (a *auditedReply) accept(query string) {
	if query != "" {
		a.request += "?" + query
	}
	a.onError = auditlog.Failed
	a.client.client.AuditRequest(a.path, a.request, auditlog.Accepted, 0)
}

// logError logs that the request was refused or failed.
func (a *auditedReply) logError(status int) {
	a.client.client.AuditRequest(a.path, a.request, a.onError, status)
}

// WriteHeader implements http.ResponseWriter.
func (a *auditedReply) WriteHeader(status int) {
	if status >= http.StatusBadRequest {
		a.logError(status)
	}
	a.ResponseWriter.WriteHeader(status)
}

// Unwrap lets http.ResponseController reach the underlying ResponseWriter.
func (a *auditedReply) Unwrap() http.ResponseWriter { return a.ResponseWriter }
