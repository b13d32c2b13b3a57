package topology

import (
	"bytes"
	"fmt"
	"net"
	"slices"

	"duva/cache"
	"duva/cluster/level"
	"duva/raft"
)

const (
	// MaxShards is the largest number of shards with which a cluster begins.
	MaxShards = 256
	// MaxFactor is the largest replication factor.
	MaxFactor = 9

	// NoAddress replaces a member's addresses on a node that must not use them, because that node may be a copy. It is
	// what Redis Cluster shows for an unknown address.
	NoAddress = ":0"

	// TraitsLevel is the lowest level on which a topology has the Traits of the members, and Databases.
	TraitsLevel = level.Traits

	banMillis = 60_000 // a forgotten node cannot join again for this long, since it may not know yet that it is forgotten

	// maxTombstones is the largest number of tombstones. Beyond it the oldest is removed, so that node may join early.
	maxTombstones = 64
)

// Topology is the replicated state. A copy of the struct is a snapshot: Apply never changes memory that a copy shares.
type Topology struct {
	Version    raft.Index // of the last entry that changed anything but the texts; 0: no cluster is founded yet
	Level      int
	Factor     int         // the number of replicas that each shard should have
	Databases  int         // the number on which all members have agreed; it never changes. 0: they have not, so only database 0 is in use
	Members    []Member    // by id
	Tombstones []Tombstone // in the order of their entries
	Shards     []Shard     // by number: see Present
	Users      Texts       // with a version of their own, so that new users do not disturb the placement of replicas
	Libraries  Texts       // likewise
	Door       Texts       // likewise: what the members demand from nodes that connect to them
	Indexes    Texts       // likewise: the definitions of the search indexes
	Settings   Texts       // likewise: the shared settings of a replicated cluster

	// SizedFor is the number of members when the cluster has reached the level of splits. Only further members make
	// shards split by themselves, so an upgrade does not.
	SizedFor int

	// SpreadKeys is the list by which the keys are divided: see FixesSpread.
	SpreadKeys string

	layout *cache.Layout // nil: no shard has split
}

// Member is a node of the cluster.
type Member struct {
	ID       raft.NodeID
	Life     uint64 // number of the run of its process in which it announced the fields below
	Highest  int    // the highest level that it knows; it also knows the one before
	Client   string // host:port for clients
	Peer     string // host:port for other nodes
	Draining bool   // it should not hold replicas
	Traits
}

// Traits are the settings of a member that concern the whole cluster. They are zero below TraitsLevel, and afterwards until the member
// has announced them.
type Traits struct {
	Zone      string // its availability-zone; "": it has none
	Databases int

	SpreadKeys string `json:",omitempty"` // the list in force; empty below level.Spread
}

// Tombstone names a member that was removed.
type Tombstone struct {
	ID raft.NodeID
	At int64 // Time of the entry
}

// Shard has the nodes that should hold a shard.
type Shard struct {
	Want []Want // at least one votes; the first voter is the preferred leader

	Branch   uint32        // how often the shard was closed or opened: see Closed
	Founders []raft.NodeID // the first voters after it was last opened

	Splitting bool // its leader seals it as soon as it can
}

// Want is a wanted replica.
type Want struct {
	Node  raft.NodeID
	Voter bool
}

// New returns the topology before the first entry.
func New(shards int) *Topology {
	return &Topology{Shards: make([]Shard, shards)}
}

// Member returns the member with the given id, or nil.
func (t *Topology) Member(id raft.NodeID) *Member {
	i, found := t.find(id)
	if !found {
		return nil
	}
	return &t.Members[i]
}

func (t *Topology) find(id raft.NodeID) (int, bool) {
	return slices.BinarySearchFunc(t.Members, id, func(m Member, id raft.NodeID) int { return Compare(m.ID, id) })
}

// Forgotten reports whether the node was removed and has not joined again.
func (t *Topology) Forgotten(id raft.NodeID) bool {
	return slices.ContainsFunc(t.Tombstones, func(s Tombstone) bool { return s.ID == id })
}

// Compare orders node ids.
func Compare(a, b raft.NodeID) int { return bytes.Compare(a[:], b[:]) }

// Wants reports whether a node should hold the shard.
func (s *Shard) Wants(id raft.NodeID) bool {
	return slices.ContainsFunc(s.Want, func(w Want) bool { return w.Node == id })
}

// Preferred returns the preferred leader of the shard.
func (s *Shard) Preferred() raft.NodeID {
	for _, w := range s.Want {
		if w.Voter {
			return w.Node
		}
	}
	return raft.NodeID{}
}

// NeededZone returns the zone without which the wanted voters of a shard have no majority, or "" if there is none.
func (t *Topology) NeededZone(shard int) string {
	var zones []string
	votes := map[string]int{}
	for _, w := range t.Shards[shard].Want {
		if w.Voter {
			zone := t.Member(w.Node).Zone
			zones = append(zones, zone)
			votes[zone]++
		}
	}
	for _, zone := range zones {
		if zone != "" && 2*votes[zone] >= len(zones) {
			return zone
		}
	}
	return ""
}

func hasVoter(want []Want) bool {
	return slices.ContainsFunc(want, func(w Want) bool { return w.Voter })
}

// Apply applies the committed entry at the given index. It returns "" if the topology is now as the entry asks, and the
// reason otherwise. A refused entry changes nothing.
func (t *Topology) Apply(index raft.Index, e *Entry) (refusal string) {
	next := *t
	next.Members, next.Tombstones, next.Shards = slices.Clone(t.Members), slices.Clone(t.Tombstones), slices.Clone(t.Shards)
	if refusal := next.change(e); refusal != "" {
		return refusal
	}
	if refusal := next.checkSpreadLevel(); refusal != "" {
		return refusal
	}
	next.agreeOnDatabases()
	if !bytes.Equal(next.appendSpread(next.encodeNodes()), t.appendSpread(t.encodeNodes())) {
		next.Version = index
	}
	if !slices.Equal(next.Users.List, t.Users.List) || next.Users.Record != t.Users.Record {
		next.Users.Version = index
	}
	if !slices.Equal(next.Libraries.List, t.Libraries.List) {
		next.Libraries.Version = index
	}
	if !slices.Equal(next.Door.List, t.Door.List) {
		next.Door.Version = index
	}
	if !slices.Equal(next.Indexes.List, t.Indexes.List) {
		next.Indexes.Version = index
	}
	if !slices.Equal(next.Settings.List, t.Settings.List) {
		next.Settings.Version = index
	}
	*t = next
	return ""
}

func (t *Topology) change(e *Entry) (refusal string) {
	if t.Version == 0 && e.Kind != CreateEntry {
		return "there is no cluster yet"
	}
	i, known := t.find(e.Node.ID)
	switch e.Kind {
	case CreateEntry:
		if t.Version != 0 && !known {
			return "the cluster exists already"
		} else if t.Version == 0 {
			return t.create(e)
		}
	case JoinEntry:
		if !known {
			return t.join(e, i)
		}
		return t.update(i, e.Node)
	case DrainEntry:
		if !known {
			return fmt.Sprintf("node %x is not a member", e.Node.ID)
		}
		return t.drain(i, e.Node.Draining)
	case ForgetEntry:
		if known {
			return t.forget(e, i)
		} else if !t.Forgotten(e.Node.ID) {
			return fmt.Sprintf("node %x is not a member", e.Node.ID)
		}
	case PlaceEntry:
		return t.place(e)
	case BranchEntry:
		return t.branch(e)
	case SplitEntry:
		return t.beginSplits(e)
	case SplitDoneEntry:
		return t.endSplits(e)
	case FactorEntry:
		if e.Number < 1 || e.Number > MaxFactor {
			return fmt.Sprintf("the replication factor must be 1 to %d", MaxFactor)
		}
		t.Factor = e.Number
	case LevelEntry:
		return t.raise(e.Number)
	case UsersEntry, LibrariesEntry, DoorEntry, IndexesEntry, SettingsEntry:
		return t.changeTexts(e)
	default:
		return fmt.Sprintf("unknown entry of kind %d", e.Kind)
	}
	return ""
}

func (t *Topology) create(e *Entry) (refusal string) {
	t.Level = e.Node.Highest
	t.SpreadKeys = e.SpreadKeys
	t.Factor = e.Number
	if e.Number < 1 || e.Number > MaxFactor {
		return fmt.Sprintf("the replication factor must be 1 to %d", MaxFactor)
	}
	for s := range t.Shards {
		t.Shards[s].Want = []Want{{Node: e.Node.ID, Voter: true}}
	}
	return t.join(e, 0)
}

// join adds a member at position i.
func (t *Topology) join(e *Entry, i int) (refusal string) {
	refusal = t.checkSize()
	if refusal != "" {
		return refusal
	}
	// Gossip identifies nodes by the first 8 bytes of their ids. Neighbours in the order of ids share them, if any do.
	for _, m := range t.Members[max(i-1, 0):min(i+1, len(t.Members))] {
		if bytes.Equal(m.ID[:8], e.Node.ID[:8]) {
			return fmt.Sprintf("the id of node %x is too similar to that of node %x: delete its data directory to get another", e.Node.ID, m.ID)
		}
	}
	for j, s := range t.Tombstones {
		if s.ID != e.Node.ID {
			continue
		}
		// The clock of a new leader may be behind that of the leader which removed the member.
		if passed := e.Time - s.At; !e.Meet && max(passed, -passed) < banMillis {
			return fmt.Sprintf("node %x was forgotten less than %d s ago: use CLUSTER MEET, or wait", e.Node.ID, banMillis/1000)
		}
		t.Tombstones = slices.Delete(t.Tombstones, j, j+1)
		break
	}
	t.Members = slices.Insert(t.Members, i, Member{ID: e.Node.ID})
	return t.update(i, e.Node)
}

// update replaces the fields that member i has announced about itself.
func (t *Topology) update(i int, m Member) (refusal string) {
	old := &t.Members[i]
	if m.Life < old.Life {
		return fmt.Sprintf("node %x has started again since", m.ID)
	}
	if !m.knows(t.Level) {
		return fmt.Sprintf("node %x does not know level %d of the cluster, but level %d", m.ID, t.Level, m.Highest)
	}
	for _, address := range []string{m.Client, m.Peer} {
		if !validAddress(address) {
			return fmt.Sprintf("node %x has the invalid address %q", m.ID, address)
		}
	}
	if t.Level < TraitsLevel {
		m.Traits = Traits{}
	} else if m.Traits == (Traits{}) { // the proposer has not known the level yet, or speaks for another node
		m.Traits = old.Traits
	}
	if t.Databases != 0 && m.Databases != 0 && m.Databases != t.Databases {
		return fmt.Sprintf("the cluster has %d databases, and node %x has %d: start it again with --databases %d", t.Databases, m.ID, m.Databases, t.Databases)
	}
	if refusal := t.checkSpread(&m); refusal != "" {
		return refusal
	}
	m.Draining = old.Draining
	*old = m
	return ""
}

// agreeOnDatabases sets the number of databases as soon as all members have announced the same one. A replica with another number could
// not apply an entry, or would give it another effect.
func (t *Topology) agreeOnDatabases() {
	first := t.Members[0].Databases
	if t.Databases == 0 && !slices.ContainsFunc(t.Members, func(m Member) bool { return m.Databases != first }) {
		t.Databases = first
	}
}

// validAddress reports whether s is host:port. Clients split the output of CLUSTER NODES at blanks, commas and at signs.
func validAddress(s string) bool {
	host, port, err := net.SplitHostPort(s)
	return err == nil && host != "" && port != "" && len(s) <= maxAddress &&
		!bytes.ContainsFunc([]byte(s), func(r rune) bool { return r <= ' ' || r > '~' || r == ',' || r == '@' })
}

func (m *Member) knows(level int) bool { return level == m.Highest || level == m.Highest-1 }

func (t *Topology) drain(i int, on bool) (refusal string) {
	stay := 0
	for j, m := range t.Members {
		if j != i && !m.Draining {
			stay++
		}
	}
	if on && !t.Members[i].Draining && stay < t.Factor {
		return fmt.Sprintf("draining %x leaves %d nodes for %d replicas: add a node, or lower the number with CLUSTER FACTOR", t.Members[i].ID, stay, t.Factor)
	}
	t.Members[i].Draining = on
	return ""
}

// Alone reports whether a node is the only one that should have a replica of some shard. Such a member cannot be forgotten.
func (t *Topology) Alone(id raft.NodeID) bool {
	return slices.ContainsFunc(t.Shards, func(s Shard) bool { return len(s.Want) == 1 && s.Want[0].Node == id })
}

// forget removes member i.
func (t *Topology) forget(e *Entry, i int) (refusal string) {
	for _, s := range t.Present() {
		want := slices.DeleteFunc(slices.Clone(t.Shards[s].Want), func(w Want) bool { return w.Node == e.Node.ID })
		if len(want) == 0 {
			return fmt.Sprintf("node %x is the last replica of shard %d: CLUSTER DRAIN it first", e.Node.ID, s)
		}
		if !hasVoter(want) {
			want[0].Voter = true
		}
		t.Shards[s].Want = want
	}
	t.Members = slices.Delete(t.Members, i, i+1)
	t.Tombstones = append(t.Tombstones, Tombstone{ID: e.Node.ID, At: e.Time})
	t.Tombstones = t.Tombstones[max(0, len(t.Tombstones)-maxTombstones):]
	return ""
}

func (t *Topology) place(e *Entry) (refusal string) {
	if e.Base != t.Version {
		return fmt.Sprintf("the topology has changed from version %d to %d", e.Base, t.Version)
	}
	for _, p := range e.Places {
		if !t.Has(p.Shard) {
			return fmt.Sprintf("there is no shard %d", p.Shard)
		}
		t.Shards[p.Shard].Want = slices.Clone(p.Want)
		if refusal := t.checkWant(p.Shard); refusal != "" {
			return refusal
		}
	}
	return ""
}

// checkWant returns the reason why a shard cannot have its wanted replicas, or "".
func (t *Topology) checkWant(shard int) string {
	want := t.Shards[shard].Want
	for i, w := range want {
		if _, known := t.find(w.Node); !known {
			return fmt.Sprintf("node %x of shard %d is not a member", w.Node, shard)
		}
		if slices.ContainsFunc(want[:i], func(v Want) bool { return v.Node == w.Node }) {
			return fmt.Sprintf("shard %d has node %x twice", shard, w.Node)
		}
	}
	if !hasVoter(want) {
		return fmt.Sprintf("shard %d has no voter", shard)
	}
	return ""
}

func (t *Topology) raise(level int) (refusal string) {
	if level < t.Level {
		return fmt.Sprintf("the level never falls, and is %d", t.Level)
	}
	for i := range t.Members {
		if m := &t.Members[i]; !m.knows(level) {
			return fmt.Sprintf("node %x does not know level %d: its highest is %d", m.ID, level, m.Highest)
		}
	}
	t.enterLevel(level)
	return ""
}

// NextLevel returns the level after the present one, or 0 if a member does not know it yet.
func (t *Topology) NextLevel() int {
	for i := range t.Members {
		if t.Members[i].Highest <= t.Level {
			return 0
		}
	}
	return t.Level + 1
}

// check returns the first rule that t breaks. Apply keeps all of them, so only a decoded topology can break one.
func (t *Topology) check() error {
	if len(t.Shards) < 1 || t.Layout().Shards > MaxShards {
		return fmt.Errorf("topology: %d shards; want 1 to %d", len(t.Shards), MaxShards)
	}
	if t.Version == 0 {
		if len(t.Members)+len(t.Tombstones) > 0 || slices.ContainsFunc(t.Shards, func(s Shard) bool { return len(s.Want) > 0 }) {
			return fmt.Errorf("topology: members before the first entry")
		}
		return nil
	}
	for i := 1; i < len(t.Members); i++ {
		if Compare(t.Members[i-1].ID, t.Members[i].ID) >= 0 {
			return fmt.Errorf("topology: members are not in the order of their ids")
		}
	}
	for s := range t.Shards {
		if fault := t.checkWant(s); fault != "" && (t.Has(s) || len(t.Shards[s].Want) > 0) {
			return fmt.Errorf("topology: %s", fault)
		}
	}
	for _, kind := range []Kind{UsersEntry, LibrariesEntry, DoorEntry, IndexesEntry, SettingsEntry} {
		texts, l := t.of(kind)
		if fault := l.check(texts.List); fault != "" {
			return fmt.Errorf("topology: %s", fault)
		}
	}
	return nil
}
