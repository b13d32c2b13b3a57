package console

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"net/netip"
	"time"

	"duva/cluster/acl"
	"duva/config"
)

// failedLoginTime limits how long a scrape with a wrong password waits to record the attempt in ACL LOG, for example
// while the server is paused. After a timeout, the attempt is not recorded.
const failedLoginTime = time.Second

// metrics serves GET /metrics. It rejects no one, but only an authorized user gets the labels that are derived from
// data.
func (h *Handler) metrics(w http.ResponseWriter, r *http.Request) {
	metricsFor := h.node.MetricsFor
	if name, password, _ := r.BasicAuth(); name == "" && password == "" {
		metricsFor = h.node.AnonymousMetrics
	}
	text, ok := metricsFor(h.scraper(r))
	if !ok {
		http.Error(w, "stopped", http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = io.WriteString(w, text)
}

// scraper returns the user from the request's Basic authentication, or the default user, or nil if the request fails
// access checks like admit's. Unlike admit, it creates a client only to log a wrong password, because monitoring must
// work while clients are blocked, and must not count as a rejected connection.
func (h *Handler) scraper(r *http.Request) *acl.User {
	cfg, users := h.node.Config(), h.node.Users()
	remote, _ := netip.ParseAddrPort(r.RemoteAddr)
	protected := cfg.ProtectedMode && users.Default().NeedsNoPassword() && !remote.Addr().IsLoopback()
	open := users.Default().Open()
	misdirected := open && !h.knows(r.Host, cfg)
	name, password, _ := r.BasicAuth()
	switch {
	case cfg.HTTPConsole == config.ConsoleNo, protected, misdirected:
		return nil
	case name != "" || password != "":
		return h.logInScraper(r, cmp.Or(name, acl.Default), password)
	case open:
		return users.Default()
	}
	return nil
}

// logInScraper authenticates a user, or returns nil. Wrong passwords are rate-limited together with the console's.
func (h *Handler) logInScraper(r *http.Request, name, password string) *acl.User {
	if !h.failures.allow(r.RemoteAddr, time.Now().Unix()) {
		return nil
	}
	if user := h.node.Users().Authenticate(name, []byte(password)); user != nil {
		return user
	}
	h.failures.add(r.RemoteAddr, time.Now().Unix())
	// Repeat the attempt through a client, so that it appears in ACL LOG and the audit log.
	ctx, cancel := context.WithTimeout(r.Context(), failedLoginTime)
	defer cancel()
	v := h.connect(r)
	defer v.close()
	_ = succeed(ctx, v, "AUTH", name, password)
	return nil
}
