package netio

import (
	"duva/cluster/internal/outbound"
	"duva/cluster/netio/internal/secrets"
	"duva/config"
)

// followSecrets puts changes of the files with the password, the cluster's secret and the certificates in force, until
// Shutdown. cfg has the settings of the start.
func (s *Server) followSecrets(cfg *config.Config) {
	known := secrets.Known{Password: cfg.RequirePass}
	for outbound.Sleep(s.running, secrets.Period) {
		peers := s.peers.Load() // SetServer may come after Serve
		if peers != nil {
			known.First = peers.secret
		}
		s.reloadKeys()
		next := known.Read(cfg)
		if next.Password != known.Password {
			s.node.RenewPassword(cfg.RequirePass, next.Password)
		}
		if peers != nil {
			peers.later.Store(&next.Later)
		}
		oldWorks := s.node.Users().Authenticate("default", []byte(cfg.RequirePass)) != nil
		s.node.ReportSecrets(next.Password != cfg.RequirePass && oldWorks, next.Later != nil)
		known = next
	}
}

// laterSecrets returns the value for peer.Options.
func (p *Peers) laterSecrets() [][]byte {
	later := p.later.Load()
	if later == nil {
		return nil
	}
	return *later
}
