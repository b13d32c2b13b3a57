package netio

import (
	"duva/cluster/acl"
	"duva/cluster/internal/storage/backup/restore"
	"duva/config"
)

// Recovery has what a server needs to restore a backup, and to add the users and settings to its own backups.
type Recovery struct {
	Config  *config.Config  // with which the node has started
	Users   *acl.Users      // those of Config
	Cluster restore.Cluster // nil: the server is standalone
	Due     <-chan struct{} // gets a value when this node has to restore its cluster
}

// Recover lets the server restore the backup with which it or its cluster begins, if any. Call it before Serve.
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
