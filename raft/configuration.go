package raft

import (
	"errors"
	"slices"
)

// MaxMembers is the most members of a group, voters and learners together.
const MaxMembers = 255

// Member is a replica as its group knows it.
type Member struct {
	Replica ReplicaID
	Node    NodeID
	Voter   bool // false: a learner
}

// Configuration lists the members of a group. It is in force on a replica as soon as its entry is in the replica's log,
// until that entry is truncated. Members never changes once it is in a Configuration: all copies share it.
type Configuration struct {
	Version Index     // index of the entry that holds it; 0: given at creation
	Highest ReplicaID // the highest id ever given in this group
	Members []Member  // by replica id
	Sealed  bool      // the group ends with this configuration: see Seal
}

// Origin returns the point at which a new group begins. All nodes are voters, with the ids 1 to len(nodes). Each
// replica starts with Save{Reset: Origin(id, nodes...)} in its log, and with the same point as Boot.Floor.
func Origin(self ReplicaID, nodes ...NodeID) Point {
	p := Point{Self: self}
	for i, n := range nodes {
		p.Config.Highest = ReplicaID(i + 1)
		p.Config.Members = append(p.Config.Members, Member{p.Config.Highest, n, true})
	}
	return p
}

func (c *Configuration) find(id ReplicaID) *Member {
	for i := range c.Members {
		if c.Members[i].Replica == id {
			return &c.Members[i]
		}
	}
	return nil
}

func (c *Configuration) voter(id ReplicaID) bool {
	m := c.find(id)
	return m != nil && m.Voter
}

func (c *Configuration) voters() int {
	n := 0
	for i := range c.Members {
		if c.Members[i].Voter {
			n++
		}
	}
	return n
}

// removed reports whether id was removed, or its addition was truncated: it will never be a member again.
func (c *Configuration) removed(id ReplicaID) bool {
	return id != 0 && id <= c.Highest && c.find(id) == nil
}

func (c *Configuration) equal(o Configuration) bool {
	return c.Version == o.Version && c.Highest == o.Highest && c.Sealed == o.Sealed &&
		slices.Equal(c.Members, o.Members)
}

// nextID returns the id for the next replica that the leader of term adds, or 0 after 65,535 additions in that term.
// The term is part of the id, so a truncated addition cannot lead to the same id twice: the next leader's term is
// higher.
func (c *Configuration) nextID(term Term) ReplicaID {
	n := ReplicaID(1)
	if c.Highest>>16 == ReplicaID(term) {
		n = c.Highest&0xffff + 1
	}
	if n > 0xffff {
		return 0
	}
	return ReplicaID(term)<<16 + n
}

// after returns the configuration that one change leads to.
func (c *Configuration) after(ch *Change, id ReplicaID, version Index) Configuration {
	next := Configuration{version, c.Highest, slices.Clone(c.Members), ch.Kind == Seal}
	switch ch.Kind {
	case AddLearner:
		next.Highest = id
		next.Members = append(next.Members, Member{id, ch.Node, false})
	case Promote:
		next.find(id).Voter = true
	case Remove:
		next.Members = slices.DeleteFunc(next.Members, func(m Member) bool { return m.Replica == id })
	}
	return next
}

// A configuration is encoded as a head and one row for each member. Numbers are little-endian.
// A seal ends with one more byte, which is 1.
//
//	+-------------+-------------+-------------+
//	| version (8) | highest (8) | members (1) |
//	+-------------+-------------+-------------+
//	| replica (8) | node (20)   | voter (1)   |
//	+-------------+-------------+-------------+
const (
	headBytes   = 8 + 8 + 1
	memberBytes = 8 + 20 + 1
)

var errConfiguration = errors.New("raft: not a configuration")

// AppendConfiguration appends the encoding of c, which is the data of a ConfigEntry, to dst.
func AppendConfiguration(dst []byte, c Configuration) []byte {
	dst = appendUint64(dst, uint64(c.Version))
	dst = appendUint64(dst, uint64(c.Highest))
	dst = append(dst, byte(len(c.Members)))
	for i := range c.Members {
		m := &c.Members[i]
		dst = appendUint64(dst, uint64(m.Replica))
		dst = append(dst, m.Node[:]...)
		voter := byte(0)
		if m.Voter {
			voter = 1
		}
		dst = append(dst, voter)
	}
	if c.Sealed {
		dst = append(dst, 1)
	}
	return dst
}

// ParseConfiguration decodes the output of AppendConfiguration, and returns an error for any other bytes.
func ParseConfiguration(data []byte) (Configuration, error) {
	const count = headBytes - 1
	sealed := (len(data)-headBytes)%memberBytes == 1 && data[len(data)-1] == 1
	if sealed {
		data = data[:len(data)-1]
	}
	if len(data) < headBytes || int(data[count]) > MaxMembers || len(data) != headBytes+int(data[count])*memberBytes {
		return Configuration{}, errConfiguration
	}
	c := Configuration{Version: Index(readUint64(data)), Highest: ReplicaID(readUint64(data[8:])), Sealed: sealed}
	last := ReplicaID(0)
	for b := data[headBytes:]; len(b) > 0; b = b[memberBytes:] {
		m := Member{Replica: ReplicaID(readUint64(b)), Node: NodeID(b[8:28]), Voter: b[28] == 1}
		if m.Replica <= last || m.Replica > c.Highest || b[28] > 1 {
			return Configuration{}, errConfiguration
		}
		last = m.Replica
		c.Members = append(c.Members, m)
	}
	return c, nil
}

func appendUint64(dst []byte, v uint64) []byte {
	for i := range 8 {
		dst = append(dst, byte(v>>(8*i)))
	}
	return dst
}

func readUint64(b []byte) (v uint64) {
	for i := range 8 {
		v |= uint64(b[i]) << (8 * i)
	}
	return v
}
