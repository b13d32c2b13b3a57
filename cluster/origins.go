package cluster

import (
	"hash/fnv"

	"duva/config"
)

// Each node loads the keys of the shards that it leads, by its own settings. So all nodes need the same lines of the setting
// origin. Each pulse has a hash of the sender's lines.

// hashOrigins returns the hash of all lines, without their passwords.
func hashOrigins(lines []config.Origin) uint32 {
	h := fnv.New32a()
	for i := range lines {
		h.Write([]byte(lines[i].String() + "\n"))
	}
	return h.Sum32()
}

// noteOrigins writes a line to the log when the origins of this node begin or cease to differ from those of another
// member. other is the address of such a member, or "".
func (m *Member) noteOrigins(other string) {
	switch before := m.differs.Swap(&other); {
	case before == nil && other == "", before != nil && *before == other:
	case other == "":
		m.log.Info("origin settings match on all nodes again")
	default:
		m.log.Warn("origin settings differ from another node's: each key uses the settings of its shard's leader",
			"node", other)
	}
}

// originFacts returns the field of INFO that names a member with other origins.
func (m *Member) originFacts() [][2]string {
	differs := m.differs.Load()
	if differs == nil || *differs == "" {
		return [][2]string{{"origins_differ_from", "none"}}
	}
	return [][2]string{{"origins_differ_from", *differs}}
}
