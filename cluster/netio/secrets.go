package netio

import (
	"duva/cluster/netio/outbound"
	"duva/cluster/netio/secrets"
	"duva/config"
)

// followSecrets polls the password, cluster secret and certificate files, and applies any changes, until Shutdown. cfg
// is the configuration at startup.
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
		users := s.node.Users()
		firstWorks := next.Password != cfg.RequirePass && users.Authenticate("default", []byte(cfg.RequirePass)) != nil
		s.node.ReportSecrets(firstWorks || users.RenewedOtherThan(next.Password), next.Later != nil)
		known = next
	}
}

// laterSecrets returns the cluster secrets read since startup, for peer.Options.LaterSecrets.
func (p *Peers) laterSecrets() [][]byte {
	later := p.later.Load()
	if later == nil {
		return nil
	}
	return *later
}
