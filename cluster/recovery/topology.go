package recovery

import (
	"errors"
	"strings"

	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/persist/vfs"
)

// ReadTopology returns the latest topology in a cluster node's write-ahead log. shards is the number of shards that the
// cluster was created with. It neither locks nor changes any file, so the node may be running.
func ReadTopology(disk vfs.Disk, shards int) (*topology.Topology, error) {
	archive, err := replica.Inspect(disk)
	if err != nil {
		return nil, err
	}
	defer archive.Close()
	r := &recovery{until: never, dirs: []*directory{{path: "dir", disk: disk, archive: archive}}}
	r.shape.Shards, r.setup.cluster = shards, *topology.New(shards)
	r.replayMetaGroup()
	if len(r.problems) > 0 {
		return nil, errors.New(strings.Join(r.problems, "; "))
	}
	return &r.setup.cluster, nil
}
