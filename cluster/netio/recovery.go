package netio

import (
	"duva/cluster/acl"
	"duva/cluster/backup/restore"
	"duva/config"
)

// Recovery holds what a server needs to restore a backup, and to include users and settings in its own backups.
type Recovery struct {
	Config  *config.Config  // the configuration at startup
	Users   *acl.Users      // the users that Config defines
	Cluster restore.Cluster // nil for a standalone server
	Due     <-chan struct{} // signaled when this node must restore its cluster
}

// Recover lets the server restore the backup, if any, from which it or its cluster is initialized. Call it before
// Serve.
func (s *Server) Recover(r Recovery) error {
	s.restorer = &restore.Restorer{Server: s.imports, Config: r.Config, Users: r.Users, Cluster: r.Cluster}
	if r.Cluster == nil {
		return s.restorer.Standalone(s.running)
	}
	s.wg.Go(func() {
		for {
			select {
			case <-r.Due:
				s.restorer.Run(s.running)
			case <-s.running.Done():
				return
			}
		}
	})
	return nil
}
