package peerauth

import (
	"fmt"
	"slices"

	"duva/cluster/acl"
	"duva/cluster/member/shareddefs"
	"duva/cluster/topology"
	"duva/config"
	"duva/persist/datadir"
)

// Directory holds the parts of a server's data directory that determine who may connect. The zero value describes a
// server that has no cluster member's log.
type Directory struct {
	Member         bool
	Users, Demands topology.Texts
	HadPassword    bool // see Policy.PasswordMark
}

// withStoredUsers adds the cluster's stored users. It ignores unreadable ones, which startup reports elsewhere.
func (d *Directory) withStoredUsers(users *acl.Users) *acl.Users {
	users, _ = users.Restore(shareddefs.StoredUsers(d.Users.Since(&topology.Texts{})))
	return users
}

// CheckPort returns warnings about a server's cluster port. users are the users in its configuration.
func (d *Directory) CheckPort(cfg *config.Config, users *acl.Users) (warnings []string) {
	if d.Member {
		users = d.withStoredUsers(users)
	} else if !cfg.Member() {
		return nil
	}
	passwords, guarded := users.Admins()
	switch {
	case !guarded || cfg.ClusterSecretFile != "":
	case d.Member && !d.Demands.Has(keyText):
		warnings = append(warnings, "the cluster port is open: anyone who can reach it can join without the "+
			"password. Start all nodes with this release, or give them a cluster-secret-file")
	case len(passwords) == 0:
		warnings = append(warnings, "no node can join, because no user with a password may run ACL SETUSER: "+
			"give all nodes a cluster-secret-file")
	}
	if cfg.TLSCluster && d.Member && !d.Demands.Has(tlsText) {
		warnings = append(warnings, "the cluster port accepts connections without TLS until all nodes accept TLS")
	}
	return warnings
}

// CheckPassword returns an error if a member that used to have a password would start without one, unless the cluster
// stores the default user. It returns a warning if requirepass has no effect. users are the users in the configuration.
func (d *Directory) CheckPassword(cfg *config.Config, users *acl.Users) (warnings []string, err error) {
	if d.Users.Version != 0 { // the cluster's users replace the configured ones, except for requirepass
		users, err = acl.RequirePassword(users.Fresh(), cfg.RequirePass)
		if err != nil {
			return nil, err
		}
		users = d.withStoredUsers(users)
	}
	if cfg.RequirePass != "" && users.Default().Open() {
		warnings = append(warnings, "requirepass has no effect, and clients need no password, because the user "+
			"default has the rule nopass: remove that rule, or send ACL SETUSER default resetpass >password")
	}
	enabled := slices.Contains(users.Default().Flags(), "on")
	if cfg.RequirePass != "" && enabled && users.Authenticate(acl.Default, []byte(cfg.RequirePass)) == nil {
		warnings = append(warnings, "requirepass has no effect, because the user default has passwords of its own: "+
			"to use requirepass, send ACL SETUSER default resetpass >password, and save the users")
	}
	_, guarded := users.Admins()
	if d.HadPassword && !guarded && !d.Users.Has(acl.Default) {
		return warnings, fmt.Errorf("this member has had a password, and without one it would open the whole "+
			"cluster to any client: start it with its requirepass, aclfile or users. To remove the password on "+
			"purpose, "+
			`send CONFIG SET requirepass "" to the running node first, or delete the file %s in %s`,
			datadir.HadPassword, cfg.Dir)
	}
	return warnings, nil
}
