package persist

import "fmt"

// Group is the number of a Raft group: 0 is the meta group, and s+1 the group of shard s.
type Group uint32

// EntryKind is the kind of an entry. The log treats only ConfigEntry differently: State returns all configurations
// above the floor.
type EntryKind uint8

const (
	Command EntryKind = iota + 1
	Noop
	ConfigEntry
)

// Entry is an entry of a group's log. The indexes of a group have no gaps.
type Entry struct {
	Index uint64
	Term  uint64
	Sum   uint32 // CRC-32C of Data, computed by the proposer; Flush stores it, and each read checks it
	Kind  EntryKind
	Data  []byte
}

// Point is a position in the log of a group, with the data that the log needs to continue from there.
type Point struct {
	Index  uint64
	Term   uint64
	Chain  uint64 // hash of the entries up to Index, see Options.Chain; 0 before the first entry
	Config []byte // configuration at Index, encoded
}

// Hard is the state that a replica must not lose, because it has promised it to others.
type Hard struct {
	Term   uint64
	Vote   uint64 // id of the replica that got the vote; 0 if none did
	Commit uint64
	Last   uint64 // index of the last entry
	Chain  uint64 // hash of the entries up to Last
}

// Snap describes the verified snapshot file from which a restart begins. SnapName returns its name.
type Snap struct {
	Point
	Bytes uint64 // length of the file
	Sum   uint64 // checksum of the file; the log does not check it
	Info  []byte // data of the caller
}

// DoubtKind is the part of a replica's state that may be lost.
type DoubtKind uint8

const (
	NoDoubt DoubtKind = iota
	Tail              // entries at the end of the log, after a power cut under a weak policy, or damage there
	Votes             // any part, also votes, after damage
)

func (k DoubtKind) String() string { return [...]string{"none", "tail", "votes"}[k] }

// Doubt is the lost part of a replica's state. It is durable before the replica sends a message.
type Doubt struct {
	Kind  DoubtKind
	From  uint64 // first index that may be missing
	To    uint64 // last index that may be missing; 0 if unknown
	Cause string // for the operator: the text of the Damage
}

// Reset begins the log of a replica at a Point, when the replica is created or installs a snapshot. It deletes the
// group's earlier records.
type Reset struct {
	Replica uint64
	Branch  uint32
	Point
}

// Save is everything that one step of a replica writes to disk. A crash leaves all of it or nothing. The log applies
// the parts in the order of the fields. All parts except Hard are optional, and a Save with Drop has no Hard.
type Save struct {
	Group    Group
	Reset    *Reset
	Truncate *uint64 // delete the entries above this index
	Entries  []Entry
	Snap     *Snap
	Doubt    *Doubt
	Drop     uint64 // if not 0, delete the replica; the node never uses ids up to this one again
	Sync     bool   // Flush syncs under every policy; this is not stored
	Hard     Hard
}

// Run is a run of entries with the same term.
type Run struct{ Term, First uint64 }

// Config is a configuration entry in the log of a group.
type Config struct {
	Index uint64
	Data  []byte
}

// State is the state of a group, as a restart finds it. Its slices and pointers belong to the log.
type State struct {
	Group     Group
	Replica   uint64 // 0 if the group has no replica here
	Branch    uint32
	Tombstone uint64 // the group never uses replica ids up to this one again
	Floor     Point  // the restart needs only entries above it: the position of the newest snapshot, or of the Reset
	Hard      Hard
	LastTerm  uint64 // term of the entry Hard.Last
	Snap      *Snap  // nil if there is none
	Doubt     Doubt
	Runs      []Run    // terms of the entries above the floor
	Configs   []Config // configurations above the floor
}

// Damage describes bytes that were durable and have changed. The log does not repair or delete them. The affected
// groups get a Votes doubt.
type Damage struct {
	File     string
	Offset   int64
	Flush    uint64 // number of the flush; 0 if unknown
	Record   string // the damaged part: "flush header", "entry 7 of group 2", ...
	Expected string
	Found    string
	Groups   []Group // affected groups; empty if all needed records could be read
}

func (d *Damage) Error() string {
	return fmt.Sprintf("%s: damage at offset %d, flush %d, %s: expected %s, found %s", d.File, d.Offset, d.Flush, d.Record, d.Expected, d.Found)
}

// SnapName returns the name of the snapshot file of a group at an index.
func SnapName(g Group, index, term uint64) string {
	return fmt.Sprintf("%s/%d-%d.rdb", snapDir(g), index, term)
}

func snapDir(g Group) string { return fmt.Sprintf("snap/%d", g) }
