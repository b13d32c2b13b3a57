package topology

import (
	"encoding/binary"
	"fmt"
	"slices"

	"duva/cluster/level"
	"duva/raft"
)

// In a cluster without disks, a shard that has lost its quorum restarts empty, on a new branch of its history. This
// takes two entries. The first closes the shard, and each member drops its replica when it applies that entry. The
// second is proposed once every member has either done so or stopped. It lists the new branch's replicas, whose voters
// become its founders.

// BranchLevel is the lowest feature level at which a shard can restart empty.
const BranchLevel = level.Branches

// Closed reports whether the shard is waiting for all members to drop their replicas before it restarts.
func (s *Shard) Closed() bool { return s.Branch%2 == 1 }

// branch applies a branch entry. Each shard in the entry is closed if its placement is empty, and reopened otherwise.
func (t *Topology) branch(e *Entry) (refusal string) {
	switch {
	case t.Level < BranchLevel:
		return fmt.Sprintf("a shard can begin anew from level %d on", BranchLevel)
	case e.Base != t.Version:
		return fmt.Sprintf("the topology has changed from version %d to %d", e.Base, t.Version)
	}
	for _, p := range e.Places {
		if !t.Has(p.Shard) {
			return fmt.Sprintf("there is no shard %d", p.Shard)
		}
		s, opens := &t.Shards[p.Shard], len(p.Want) > 0
		if opens != s.Closed() {
			return fmt.Sprintf("shard %d must be closed and opened in turn", p.Shard)
		}
		s.Branch, s.Founders = s.Branch+1, nil
		if !opens {
			continue
		}
		s.Want = slices.Clone(p.Want)
		if refusal := t.checkWant(p.Shard); refusal != "" {
			return refusal
		}
		for _, w := range s.Want {
			if w.Voter {
				s.Founders = append(s.Founders, w.Node)
			}
		}
	}
	return ""
}

// appendBranch encodes a shard's branch and founders, if the feature level supports them.
func (t *Topology) appendBranch(dst []byte, s *Shard) []byte {
	if t.Level < BranchLevel {
		return dst
	}
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(s.Branch)), uint64(len(s.Founders)))
	for _, id := range s.Founders {
		dst = append(dst, id[:]...)
	}
	return dst
}

// shard decodes a shard's desired replicas, followed by the output of appendBranch.
func (d *decoder) shard(level int) Shard {
	s := Shard{Want: d.want()}
	if level >= BranchLevel {
		s.Branch = uint32(d.Uvarint())
		for range d.length(raft.MaxMembers) {
			s.Founders = append(s.Founders, d.id())
		}
	}
	return s
}
