package console

import (
	"net/http"

	"duva/cluster/internal/command/auditlog"
)

// auditedReply is the response to a request that the audit log has. An error before accept is a refusal, and one
// afterwards a failure.
type auditedReply struct {
	http.ResponseWriter
	client        *localClient
	path, request string
	onError       auditlog.Outcome
}

// audited gives a route an auditedReply.
func audited(
	route func(*auditedReply, *http.Request, *localClient),
) func(http.ResponseWriter, *http.Request, *localClient) {
	return func(w http.ResponseWriter, r *http.Request, v *localClient) {
		route(&auditedReply{w, v, r.URL.Path, r.Method + " " + r.URL.Path, auditlog.Refused}, r, v)
	}
}

// accept logs that the request begins. query is "" or a valid one, because any other may have a secret.
func (a *auditedReply) accept(query string) {
	if query != "" {
		a.request += "?" + query
	}
	a.onError = auditlog.Failed
	a.client.client.AuditRequest(a.path, a.request, auditlog.Accepted, 0)
}

// logError logs the end of a request that has not succeeded.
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

// Unwrap serves http.ResponseController.
func (a *auditedReply) Unwrap() http.ResponseWriter { return a.ResponseWriter }
