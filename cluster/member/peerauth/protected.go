package peerauth

import (
	"duva/cluster/acl"
	"duva/config"
)

// A node that joins gets all keys. So while protected mode rejects the clients of other hosts, and nothing else
// authenticates peers, it rejects the nodes of other hosts too. Such a node is called confined.

// Confined reports whether this node accepts only nodes of its own host. protected is the protected-mode setting.
func (p *Policy) Confined(protected bool) bool {
	return protected && !p.Secret && !p.TLS && !p.admins().guarded && p.Users().Default().NeedsNoPassword()
}

// Confined reports whether a server would start as a confined node. users are the users in its configuration.
func (d *Directory) Confined(cfg *config.Config, users *acl.Users) bool {
	if d.Member {
		users = d.withStoredUsers(users)
	} else if !cfg.Member() {
		return false
	}
	p := Policy{Secret: cfg.ClusterSecretFile != "", TLS: cfg.TLSCluster, Users: func() *acl.Users { return users }}
	return p.Confined(cfg.ProtectedMode)
}
