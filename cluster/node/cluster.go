package node

import (
	"time"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/acl"
	"duva/cluster/commit"
	"duva/cluster/commit/entry"
	"duva/cluster/findings"
	"duva/config"
	"duva/resp"
)

// Cluster is the port of a node that is a member of a cluster. Its implementation knows the Raft groups of the shards;
// the node knows only entries, which it proposes and later applies.
//
// Each Propose and each Confirm that returned true has exactly one end. All ends of a shard, and the entries to apply,
// come from one sender, so the node receives them in the order of the shard's log.
type Cluster interface {
	// Propose asks the shard's replica on this node to append an entry. The entry then comes back by Node.Apply, or
	// Node.Ended is called with the id. Propose returns false, and nothing follows, if too many proposals wait.
	// The node does not change the entry afterwards. Shard actors call Propose in their turns.
	Propose(shard int, id uint64, entry []byte) bool

	// Confirm asks for a moment at which this node's state of the shard contains every acknowledged write.
	// Node.Confirmed answers. Confirm returns false, and nothing follows, if too many questions wait.
	Confirm(shard int, id uint64) bool

	// Leased reports whether the shard may be read now without Confirm: this node's lease holds, and the entry with the
	// index applied is not older than the commit index. It serves --reads lease.
	Leased(shard int, applied uint64) bool

	// Time returns the time at which commands take effect, while the clocks of this node show now and elapsed: the wall
	// clock, unless it differs too much from those of most other members. It may be called from any goroutine.
	Time(now time.Time, elapsed time.Duration) time.Time

	// Copies returns the number of other nodes that surely have every acknowledged write of this node's clients on disk.
	Copies() int

	// Acknowledged counts the other nodes that have the writes which this node had acknowledged at one instant, as far
	// as they hold the shards of these writes. While a replica lacks one, the count is that of the shard with the
	// fewest copies. The first call has no marks and sets the instant; later calls pass the marks that done has
	// received. done is called once, perhaps in a turn of another actor.
	Acknowledged(marks []uint64, done func(marks []uint64, nodes int))

	// Run executes a CLUSTER subcommand, FAILOVER, REPLICAOF, ROLE or SENTINEL in a turn of the node actor. later postpones the
	// reply: the function that it returns may be called from any goroutine, once.
	Run(call *cache.Call, later func() (reply func(write func(*resp.Reply))))

	// ChangeUsers replaces the users on all nodes by the result of change, which must be pure: it is called again if another
	// node has changed them meanwhile. done gets the error of change, or another reason why nothing has changed, or nil once
	// this node has the new users. Both functions may be called in a turn of any actor.
	ChangeUsers(change func(*acl.Users) (*acl.Users, error), done func(error))

	// UsersAfterRestart returns the users that this node would have after a restart with cfg, which defines own. Any
	// goroutine may call it.
	UsersAfterRestart(cfg *config.Config, own *acl.Users) (*acl.Users, error)

	// AdoptUsers records that the aclfile now has these users, after ACL LOAD or ACL SAVE. The next startup then does
	// not mistake them for an edit. Any goroutine may call it, and done is called from any actor.
	AdoptUsers(users *acl.Users, done func())

	// ChangeLibraries is like ChangeUsers, for the libraries of functions. Change gets those of Node.Libraries.
	ChangeLibraries(change func(*script.Libraries) (*script.Libraries, error), done func(error))

	// OwnsDefault reports whether the cluster has a user "default", so that requirepass has no effect. It may be called from
	// any goroutine.
	OwnsDefault() bool

	// Forward lets the leader of a shard run a client's command, and passes on its reply: see peer.Links.Forward.
	Forward(shard int, proto int8, command []byte, waits bool, reply func(answer []byte, sent bool, err error)) (end func(how string))

	// Line returns a connection to the leader of a shard for one client, or nil if no leader is known: see peer.Links.Line.
	Line(shard int) Line

	// LineTo returns a connection to the member at an address of session.Routes.Peers.
	LineTo(peer string) Line

	// Rewrite starts to replace this node's logs with snapshots. It returns false if earlier ones are still being
	// written. Rewriting reports whether any snapshots are in progress, and whether the latest one failed.
	Rewrite() bool
	Rewriting() (running, failed bool)

	// SyncTime returns the total time spent syncing the log since startup.
	SyncTime() time.Duration
	LogSyncer

	// Info returns the fields of INFO and /metrics that the member knows, as pairs of name and value. section is
	// "replication", "cluster" or "origin".
	Info(section string) [][2]string

	// Facts returns the state of the cluster for the findings. Nobody changes the result.
	Facts() *findings.Cluster

	// Memory returns the size of the entries that the member's logs keep in memory. It may be called from any goroutine.
	Memory() int64

	// Obstacle returns the reason why clients should not connect to this node now, or "". It may be called from any
	// goroutine.
	Obstacle() string
}

// Line is a peer.Line.
type Line interface {
	Forward(proto int8, commands []byte, n int, reply func(answer []byte, sent bool, err error))
	Send(proto int8, commands []byte, n int, received func(piece []byte, sent bool, err error))
	Receive(buffer []byte, received func(piece []byte, sent bool, err error))
	Close()
}

// End is the end of a proposal that has not been applied, or the answer to a Confirm.
type End = commit.End

// The ends.
const (
	Elsewhere End = commit.Elsewhere // the entry will never be applied: this node does not lead the shard, or another entry took its place
	Busy      End = commit.Busy      // the entry will never be applied: a limit was reached, and the node may propose it again
	DiskFull  End = commit.DiskFull  // the entry will never be applied: the disk is full
	Unclear   End = commit.Unclear   // the entry may still be applied
	Fresh     End = commit.Fresh     // only for Confirm: the shard may be read now
)

// Entry is a committed entry of a shard's log. Nobody ever changes Data. An entry without Data has no commands.
type Entry = commit.Entry

// Relief says how a write can help a log whose disk is full. Such a log refuses all writes that offer none.
type Relief = entry.Relief

// The kinds of relief.
const (
	NoRelief Relief = entry.NoRelief // the write may add data
	Deletes  Relief = entry.Deletes  // it needs no memory, so that it would also run at maxmemory
	Empties  Relief = entry.Empties  // it deletes all keys of a database
)

// ReliefOf returns the least relief among the writes of an entry that the node has proposed.
func ReliefOf(data []byte) Relief { return entry.ReliefOf(data) }

// DataBytes returns the memory of all keys and values. Any goroutine may call it.
func (n *Node) DataBytes() int64 { return n.memory.ofOwners() }
