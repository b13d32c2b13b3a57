package cluster

import (
	"slices"
	"strconv"

	"duva/cluster/acl"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/clusterjoin"
	"duva/cluster/member/groups"
	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/config"
	"duva/persist"
	"duva/persist/datadir"
	"duva/persist/vfs"
	"duva/raft"
)

// Stored is what a data directory says about the members of its cluster. The zero value has no members.
type Stored struct {
	Self   topology.Member // zero if the node is not among the members
	Others []topology.Member

	Replicated bool // the cluster was created with --replicated

	record clusterjoin.JoinRecord
}

// ReadStored reads the members from a write-ahead log without changing it, so a server may be running. It reads as much
// as it can, and leaves it to the startup to report any damage.
func ReadStored(disk vfs.Disk) (s Stored) {
	if !HasMembersLog(disk) {
		return s
	}
	archive, err := replica.Inspect(metaSnapshotsOnly{disk})
	if err != nil {
		return s
	}
	defer archive.Close()
	latest := new(topology.Topology)
	for _, strand := range archive.Strands {
		if strand.Group != persist.Group(groups.Meta) {
			continue
		}
		if t := replayTopology(disk, strand, archive.Identity.Shards); t.Version > latest.Version {
			latest = t
		}
	}
	for _, m := range latest.Members {
		if m.ID == archive.Identity.Node {
			s.Self = m
		} else {
			s.Others = append(s.Others, m)
		}
	}
	s.Replicated = archive.Identity.Shards == replicatedShards
	s.record = readJoinRecord(disk, archive.Identity.Repl)
	return s
}

// replayTopology returns the topology at the end of a strand of the meta group, or the last one that it can read.
func replayTopology(disk vfs.Disk, strand *persist.Strand, shards int) *topology.Topology {
	if shards == replicatedShards {
		shards = 1
	}
	t, after := topology.New(shards), uint64(0)
	for _, snap := range strand.Snapshots {
		content, err := vfs.ReadFile(disk, snap.Name, maxTopologyBytes)
		if err != nil || snap.Damaged || snap.Index <= after {
			continue
		}
		if decoded, err := topology.Decode(content); err == nil {
			t, after = decoded, snap.Index
		}
	}
	if after < strand.From.Index {
		return t
	}
	_ = strand.Read(after, strand.Hard.Last, func(entries []persist.Entry) error { // an error ends the replay
		for _, e := range entries {
			if change, err := topology.ParseEntry(e.Data); e.Kind == persist.Command && err == nil {
				t.Apply(raft.Index(e.Index), &change)
			}
		}
		return nil
	})
	return t
}

// metaSnapshotsOnly hides the snapshots of the shards from persist.Inspect, which would read all of them.
type metaSnapshotsOnly struct{ vfs.Disk }

func (d metaSnapshotsOnly) List(dir string) ([]vfs.Info, error) {
	files, err := d.Disk.List(dir)
	if dir == datadir.Snap {
		files = slices.DeleteFunc(files, func(f vfs.Info) bool { return f.Name != strconv.Itoa(int(groups.Meta)) })
	}
	return files, err
}

// OtherPeers returns the peer addresses of the other members.
func (s *Stored) OtherPeers() []string {
	return sliceutil.Map(s.Others, func(m topology.Member) string { return m.Peer })
}

// Quarantines reports whether the node would avoid the stored members if it started with the given addresses, and join
// led to none of them: see clusterjoin.Quarantine.
func (s *Stored) Quarantines(cfg *config.Config, client, peer string) bool {
	q, _ := clusterjoin.Restart{
		Self:    clusterjoin.Process{Node: s.Self.ID, Client: client, Peer: peer},
		Members: append([]topology.Member{s.Self}, s.Others...),
		Join:    sliceutil.Map(cfg.Join, config.PeerAddress), Record: s.record,
	}.Quarantine()
	return q.Active()
}

// Confined reports whether protected mode would keep the nodes of other hosts away from a server with the given
// configuration, users and data directory. It is safe to call while the server is running.
func Confined(cfg *config.Config, users *acl.Users, disk vfs.Disk) bool {
	dir, _ := readAuthFiles(disk) // a damaged file is reported at startup
	return users != nil && dir.Confined(cfg, users)
}
