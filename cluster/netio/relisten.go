package netio

import (
	"errors"
	"slices"

	"duva/config"
)

// Relisten makes the server listen on the addresses of cfg, for CONFIG SET bind and port, and sets cfg.Port to the port
// that was opened. Connected clients stay connected. If an address cannot be opened, the server returns to its old
// addresses, and the error is Redis's. It also refuses unusable files for TLS.
func (s *Server) Relisten(cfg *config.Config) error {
	if err := s.checkNewKeys(cfg); err != nil {
		return err
	}
	old := s.node.Config()
	sameBind := slices.Equal(cfg.Bind, old.Bind)
	if sameBind && cfg.Port == old.Port {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopping.Load() {
		return nil
	}
	kept, surplus, missing := s.listeners.match(cfg.Endpoints())
	openMissing := func() (Listeners, error) {
		added, err := openAll(missing, cfg, s.log)
		if err == nil && len(kept)+len(added) == 0 { // all addresses are optional, and the next start would fail
			err = errNoListeners
		}
		return added, err
	}
	added, err := openMissing()
	if errors.Is(err, errAddressInUse) && !sameBind {
		// An old listener may occupy the port, because 127.0.0.1 and * overlap. Close the old ones first.
		s.loopbacks.closeFor(surplus)
		surplus.Close()
		if added, err = openMissing(); err != nil {
			_, _, missing = kept.match(old.Endpoints())
			surplus, _ = openAll(missing, old, s.log) // openAll has closed the new ones, so the old addresses are free
			s.serveAll(surplus)
		}
	}
	if err != nil {
		s.listeners = append(kept, surplus...)
		s.log.Warn("cannot listen on the new addresses, keeping the old ones", "error", err)
		if sameBind {
			return &config.SetError{Name: "port", Reason: "Unable to listen on this port. Check server logs."}
		}
		return &config.SetError{Name: "bind", Reason: "Failed to bind to specified addresses."}
	}
	s.loopbacks.closeFor(surplus)
	surplus.Close()
	s.serveAll(added)
	s.listeners = append(kept, added...)
	cfg.Port = s.listeners.Port()
	for _, a := range added.Addrs() {
		s.log.Info("listening", "address", a.String())
	}
	return nil
}

// match compares the listeners with the wanted endpoints. It returns the listeners to keep, those to close, and the
// endpoints to open.
func (ls Listeners) match(wanted []config.Endpoint) (kept, surplus Listeners, missing []config.Endpoint) {
	missing = slices.Clone(wanted)
	for _, l := range ls {
		addr := l.Addr()
		i := slices.IndexFunc(missing, func(e config.Endpoint) bool {
			return e.Address == addr.String() || e.Network == "unix" && addr.Network() == "unix"
		})
		if i < 0 {
			surplus = append(surplus, l)
			continue
		}
		kept = append(kept, l)
		missing = slices.Delete(missing, i, i+1)
	}
	return kept, surplus, missing
}
