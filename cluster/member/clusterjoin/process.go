package clusterjoin

import (
	"fmt"
	"strings"

	"duva/raft"
)

// Cluster is a cluster ID. Zero means no cluster.
type Cluster = [20]byte

// Process identifies one run of a node. The node ID alone cannot distinguish a restart from a second server running on
// a copy of the data directory. Process has the same fields as peer.Identity, so the two are convertible.
type Process struct {
	Node   raft.NodeID
	Repl   Cluster
	Life   uint64 // incarnation number; increases on every startup from a data directory, even a copied one
	Salt   uint32 // differs for each process
	Level  int
	Shards int // see ReplicatedShards and MemoryMark
	Client string
	Peer   string
}

// isCloneOf reports whether p and other are different processes of the same member.
func (p Process) isCloneOf(other Process) bool {
	return p.Node == other.Node && p.Repl == other.Repl && p.Salt != other.Salt
}

// isLeftBehind reports whether the process is running on a stale copy of the directory of a node that has moved. record
// holds the life and address from the topology. A real move takes the directory along, so a process at a new address
// must have a later life than the record. A process at the recorded address is the node itself, even if its disk was
// rolled back.
func (p Process) isLeftBehind(record Process) bool {
	return record.Peer != "" && p.Peer != record.Peer && p.Life <= record.Life
}

// Address is a member's peer address. It is convertible to peer.Address.
type Address struct {
	Node raft.NodeID
	Peer string
}

// Verdict is the decision on whether to admit a process. The zero value accepts it. Nodes exchange verdicts as JSON.
type Verdict struct {
	Pending bool   `json:",omitempty"` // no verdict yet; for example, the earlier process may still be running
	Refusal string `json:",omitempty"` // the reason why the process must stop
}

// Accepts reports whether the process may act as its node.
func (v Verdict) Accepts() bool { return v == Verdict{} }

// Outdates returns the reason why the next process of a node cannot replace the known one, or "". Raft ignores replies
// from a lower life, so the life must increase even if the known process has exited.
func Outdates(known, next Process) string {
	switch {
	case next.Salt == known.Salt: // the same process; if it rejoined the cluster, its log and life started over
		return ""
	case next.Life < known.Life:
		return fmt.Sprintf("the node %x runs at %s already, in a later life (%d, not %d): "+
			"this data directory is an old copy", known.Node, known.Peer, known.Life, next.Life)
	case next.Life == known.Life:
		return fmt.Sprintf("the node %x runs at %s already: two processes use copies of one data directory",
			known.Node, known.Peer)
	}
	return ""
}

// CopyAdvice tells the operator what to do about a copied data directory.
const CopyAdvice = "To make a new cluster of copies, run duva --recover dump.rdb --from DIR, and start the nodes " +
	"from that file: see recover.md. To join the running cluster, start with an empty directory"

// copyPrefix starts the refusal for a proven clone. It is part of the protocol between nodes.
const copyPrefix = "this data directory is a copy"

// copyOf returns the verdict on a process whose original has answered.
func copyOf(original Process) Verdict {
	return Verdict{Refusal: fmt.Sprintf("%s of that of the node %x, which still runs at %s. %s",
		copyPrefix, original.Node, original.Client, CopyAdvice)}
}

// leftBehind returns the verdict on a process for which isLeftBehind is true.
func leftBehind(p, record Process) Verdict {
	return Verdict{Refusal: fmt.Sprintf("%s that the node %x has left behind: the cluster has that node at %s. %s",
		copyPrefix, p.Node, record.Peer, CopyAdvice)}
}

// setBack returns the verdict on a process that has the known process's address but not a later life. Every startup
// increases its life, so the refusal is temporary.
func setBack(p, known Process) Verdict {
	return Verdict{Refusal: fmt.Sprintf("this data directory was set back: the cluster has seen a start of the node "+
		"%x at %s that it lacks. Start the node again until it is accepted (further starts: %d), and the cluster "+
		"brings it up to date. If another server announces this address, start with an empty directory instead",
		p.Node, p.Peer, known.Life-p.Life+1)}
}

// undecided returns the verdict on a process that could be either a clone of other or its successor.
func undecided(other Process) Verdict {
	return Verdict{Refusal: fmt.Sprintf("the node %x also runs at %s, and only the cluster can tell which data "+
		"directory is the copy. If the node has moved here, stop that process, and start this one again. %s",
		other.Node, other.Client, CopyAdvice)}
}

// ProvesCopy reports whether a refusal says that the node has continued on another directory. The refused process must
// never start again, or it would take over while the real node is restarting.
func ProvesCopy(refusal string) bool { return strings.HasPrefix(refusal, copyPrefix) }

// appendRecent appends an element to a list, and drops the oldest elements to stay within limit.
func appendRecent[T any](list []T, element T, limit int) []T {
	return append(list[max(0, len(list)+1-limit):], element)
}
