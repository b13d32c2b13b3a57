package clusterjoin

import (
	"fmt"
	"strings"

	"duva/raft"
)

// Cluster is the id of a cluster. Zero means none.
type Cluster = [20]byte

// Process identifies one start of a node. The node id alone cannot tell a restart from a second server on a copy of the
// data directory. Process has the fields of peer.Identity, so that each converts to the other.
type Process struct {
	Node   raft.NodeID
	Repl   Cluster
	Life   uint64 // grows with each start on a directory, so the start of a copy raises it, too
	Salt   uint32 // differs for each process
	Level  int
	Shards int // see ReplicatedShards and MemoryMark
	Client string
	Peer   string
}

// isCloneOf reports whether the two are different processes of the same member.
func (p Process) isCloneOf(other Process) bool {
	return p.Node == other.Node && p.Repl == other.Repl && p.Salt != other.Salt
}

// isLeftBehind reports whether the process runs on a directory that its node has left. record has the life and the
// address in the topology. A node that moves takes its directory along, so its life grows. A process at the recorded
// address is the node itself, even if its disk was set back.
func (p Process) isLeftBehind(record Process) bool {
	return record.Peer != "" && p.Peer != record.Peer && p.Life <= record.Life
}

// Address is the address of a member for other nodes. It converts to peer.Address.
type Address struct {
	Node raft.NodeID
	Peer string
}

// Verdict is the judgement of a process. The zero value accepts it. Nodes exchange verdicts as JSON.
type Verdict struct {
	Pending bool   `json:",omitempty"` // it is not known yet whether the earlier process has ended
	Refusal string `json:",omitempty"` // the reason why the process must stop
}

// Accepts reports whether the process may speak for its node.
func (v Verdict) Accepts() bool { return v == Verdict{} }

// Outdates returns the reason why a process cannot follow the known one of its node, or "". Raft ignores the answers of
// a lower life, so the life must grow even if the known process has ended.
func Outdates(known, next Process) string {
	switch {
	case next.Salt == known.Salt: // if the process has joined the cluster anew, its log and its life have begun again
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

// CopyAdvice tells the operator of a copy what to do.
const CopyAdvice = "To make a new cluster of copies, run duva --recover dump.rdb --from DIR, and start the nodes " +
	"from that file: see recover.md. To join the running cluster, start with an empty directory"

// copyPrefix begins the refusal of a proven copy. It is part of the protocol between nodes.
const copyPrefix = "this data directory is a copy"

// copyOf returns the verdict on a process whose original has answered.
func copyOf(original Process) Verdict {
	return Verdict{Refusal: fmt.Sprintf("%s of that of the node %x, which still runs at %s. %s",
		copyPrefix, original.Node, original.Client, CopyAdvice)}
}

// leftBehind returns the verdict on a process that isLeftBehind.
func leftBehind(p, record Process) Verdict {
	return Verdict{Refusal: fmt.Sprintf("%s that the node %x has left behind: the cluster has that node at %s. %s",
		copyPrefix, p.Node, record.Peer, CopyAdvice)}
}

// setBack returns the verdict on a process that has the address of the known one, but no later life. Each start raises
// its life, so the refusal does not last.
func setBack(p, known Process) Verdict {
	return Verdict{Refusal: fmt.Sprintf("this data directory was set back: the cluster has seen a start of the node "+
		"%x at %s that it lacks. Start the node again until it is accepted (further starts: %d), and the cluster "+
		"brings it up to date. If another server announces this address, start with an empty directory instead",
		p.Node, p.Peer, known.Life-p.Life+1)}
}

// undecided returns the verdict on a process that may be a copy of another one, or its successor.
func undecided(other Process) Verdict {
	return Verdict{Refusal: fmt.Sprintf("the node %x also runs at %s, and only the cluster can tell which data "+
		"directory is the copy. If the node has moved here, stop that process, and start this one again. %s",
		other.Node, other.Client, CopyAdvice)}
}

// ProvesCopy reports whether a refusal says that the node has continued on another directory. The refused process
// must not start again, or it would take the place of the other during its next restart.
func ProvesCopy(refusal string) bool { return strings.HasPrefix(refusal, copyPrefix) }

// appendRecent appends an element to a list, and drops the oldest ones beyond the limit.
func appendRecent[T any](list []T, element T, limit int) []T {
	return append(list[max(0, len(list)+1-limit):], element)
}
