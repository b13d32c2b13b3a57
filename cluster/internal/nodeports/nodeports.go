// Package nodeports declares the optional methods of node.Cluster and node.Journal.
//
// Those two interfaces are public API, so adding a method would break the programs that implement them. Instead, a node
// uses a type assertion to check whether its Cluster or Journal also implements an interface from this package. Package
// cluster asserts at compile time that its own implementations provide all of them. Otherwise, changing only one side
// would silently turn a feature off.
package nodeports

import "time"

// Rewriter is a Cluster that can replace this node's logs with snapshots on request.
type Rewriter interface {
	// Rewrite starts the snapshots. It returns false if earlier ones are still being written.
	Rewrite() bool
	// Rewriting reports whether these or other snapshots are in progress, and whether the latest snapshot failed.
	Rewriting() (running, failed bool)
}

// SyncTimer is a Cluster that reports the total time spent syncing its log since startup.
type SyncTimer interface{ SyncTime() time.Duration }

// UsersOwner is a Cluster that can store its own users, and follows the edits of each node's configuration. Config is
// *config.Config and Users is *acl.Users, which this package cannot import. Any goroutine may call the methods.
type UsersOwner[Config, Users comparable] interface {
	// UsersAfterRestart returns the users that this node would have after a restart with cfg, which defines own.
	UsersAfterRestart(cfg Config, own Users) (Users, error)
	// AdoptUsers records that the aclfile now has these users, after ACL LOAD or ACL SAVE. The next startup then does
	// not mistake them for an edit. done is called from any actor.
	AdoptUsers(users Users, done func())
}

// PeerLines is a Cluster that can open a dedicated connection (a line) to each address in session.Routes.Peers. Line is
// node.Line, which this package cannot import.
type PeerLines[Line interface{ Close() }] interface{ LineTo(peer string) Line }

// EndingJournal is a Journal that can be shut down while its node keeps running. The node calls the methods in order.
type EndingJournal interface {
	// Void makes the next startup ignore the log. It blocks on the disk. After an error, the log is still valid.
	Void() error
	// Retire prevents further snapshots, and reports whether the last one has finished.
	Retire() bool
	// End closes the log, and then calls done from any actor.
	End(done func())
	// Delete deletes the files. It blocks on the disk.
	Delete() error
}
