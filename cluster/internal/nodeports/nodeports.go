// Package nodeports declares the optional methods of node.Cluster and node.Journal.
//
// These two interfaces are released, so a further method would break the programs that implement them. A node therefore
// asks its port whether it also has an interface of this package. Package cluster asserts that its ports have all of
// them, so the compiler refuses a change on one side only, which would otherwise turn a feature off.
package nodeports

import "time"

// Rewriter is a Cluster that replaces the logs of this node by snapshots on request.
type Rewriter interface {
	// Rewrite begins the snapshots. It returns false if earlier ones are being written.
	Rewrite() bool
	// Rewriting returns the state of these snapshots.
	Rewriting() (running, failed bool)
}

// SyncTimer is a Cluster that knows the time which the syncs of its log have taken since the start.
type SyncTimer interface{ SyncTime() time.Duration }

// UsersOwner is a Cluster that reports whether it has users, so that those in the settings have no effect.
type UsersOwner interface{ OwnsUsers() bool }

// PeerLines is a Cluster that has a line to each address of session.Routes.Peers. Line is node.Line, which this package
// cannot import.
type PeerLines[Line interface{ Close() }] interface{ LineTo(peer string) Line }

// EndingJournal is a Journal that can end while its node runs. The node calls the methods in this order.
type EndingJournal interface {
	// Void makes the next start ignore the log. It waits for the disk. After an error the log is still valid.
	Void() error
	// Retire allows no further snapshot, and reports whether the last one has ended.
	Retire() bool
	// End closes the log, and then calls done in a turn of any actor.
	End(done func())
	// Delete deletes the files. It waits for the disk.
	Delete() error
}
