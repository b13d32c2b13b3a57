package node

import "errors"

// SyncedShards returns the shards that SYNC sends from a node of a cluster: those of its part, as in
// session.Route.Dumped, or all if clients see the cluster as one server.
func (n *Node) SyncedShards() (shards []int, err error) {
	routes := n.shared.Routes()
	if !routes.Member {
		return nil, errors.New("this node is not a member of a cluster: ask a member")
	}
	for _, shard := range routes.Layout.Present() {
		if routes.Keeps(shard) || routes.Shards[shard].Dumped || n.shared.LooksStandalone() {
			shards = append(shards, shard)
		}
	}
	return shards, nil
}

// BackupConfirmed is BackupShardAs for a dump that has every acknowledged write. If this node cannot be sure of that,
// for example because it is a deposed leader, the only part has an error.
func (n *Node) BackupConfirmed(shard int, wanted BackupPart, to func(part CutPart, next func())) bool {
	if !n.Clustered() || wanted == OnlyVersion {
		return n.BackupShardAs(shard, wanted, to)
	}
	s := n.newBackup(shard, to)
	if s == nil {
		return false
	}
	s.wanted = wanted
	a, read := n.shards[n.layout.Owner(shard)], []readShard{{number: shard}}
	failed := func(err error) { s.to(CutPart{Last: true, Err: err}, nil) }
	cut := func() {
		if a.replaced(read[0]) {
			failed(errDeposed)
			return
		}
		n.prepareSnapshot(s)
		a.Receive(&s.slice)
	}
	a.inTurn(func() { a.confirm(read, failed, cut) })
	return true
}
