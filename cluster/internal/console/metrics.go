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

// failedLoginTime limits the wait of a scrape for a paused server. ACL LOG then lacks its wrong password.
const failedLoginTime = time.Second

// metrics serves GET /metrics. It refuses nobody, but only a user with rights gets the labels that come from data.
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

// scraper returns the user as which admit would accept a request, or nil. It needs no client, because monitoring must
// work while clients wait, and must not count as a rejected connection.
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

// logInScraper returns the user with a name and a password, or nil. Wrong passwords have the limit of the console.
func (h *Handler) logInScraper(r *http.Request, name, password string) *acl.User {
	if !h.failures.allow(r.RemoteAddr, time.Now().Unix()) {
		return nil
	}
	if user := h.node.Users().Authenticate(name, []byte(password)); user != nil {
		return user
	}
	h.failures.add(r.RemoteAddr, time.Now().Unix())
	// A client repeats the attempt, so that ACL LOG and the audit log have it.
	ctx, cancel := context.WithTimeout(r.Context(), failedLoginTime)
	defer cancel()
	v := h.connect(r)
	defer v.close()
	_ = succeed(ctx, v, "AUTH", name, password)
	return nil
}
