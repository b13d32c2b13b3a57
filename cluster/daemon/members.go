package daemon

import (
	"sync"

	"duva/cluster"
	"duva/cluster/acl"
	"duva/cluster/netio"
	"duva/config"
	"duva/persist/vfs"
)

// checkMembers returns an error if protected mode would split this node's cluster. With --check, it also notes the
// changes that affect this member. It changes no files.
func checkMembers(cfg *config.Config, users *acl.Users, disk vfs.Disk) error {
	read := sync.OnceValue(func() cluster.Stored { return cluster.ReadStored(disk) }) // this reads the whole log
	if cfg.Check {
		noteUselessJoin(cfg, read())
		noteClientChanges(cfg, read())
	}
	if !cluster.Confined(cfg, users, disk) || !netio.ListensOutside(cfg) {
		return nil
	}
	stored := read()
	err := netio.CheckConfined(cfg, stored.Self.Peer, stored.OtherPeers())
	if err == nil {
		cfg.NoteChange("protected mode also rejects nodes on other hosts, because this cluster has no password, " +
			"secret or mutual TLS: if it has or will get such nodes, give all nodes a requirepass or the same " +
			"cluster-secret-file, or set protected-mode no")
	}
	return err
}

// noteUselessJoin notes that the node would be taken for a copy after a change of address.
func noteUselessJoin(cfg *config.Config, stored cluster.Stored) {
	client, peer := netio.Announced(cfg, cfg.PeerPort())
	if stored.Quarantines(cfg, client, peer) && !netio.JoinNamesMember(cfg, stored.OtherPeers()) {
		cfg.NoteChange("join names no current member of this node's cluster, so at a new address the node counts as "+
			"a copy, and does not contact the members: list one in join, such as %s", stored.Others[0].Client)
	}
}
