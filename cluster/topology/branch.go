package topology

import (
	"encoding/binary"
	"fmt"
	"slices"

	"duva/cluster/internal/level"
	"duva/raft"
)

// In a cluster without disks, a shard that has lost its majority begins anew, without keys. That takes two entries. The first one closes the
// shard, and each member drops its replica when it learns of that. The second one follows when all members have done so, or have ended. It
// names the nodes that begin the next history of the shard.

// BranchLevel is the lowest level on which a shard can begin anew.
const BranchLevel = level.Branches

// Closed reports whether the shard waits until no member has a replica of it.
func (s *Shard) Closed() bool { return s.Branch%2 == 1 }

// branch closes the shards whose places in the entry are empty, and opens the others.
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

// appendBranch appends the branch of a shard, if the level has any.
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

// shard decodes the wanted replicas of a shard, and the output of appendBranch.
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
