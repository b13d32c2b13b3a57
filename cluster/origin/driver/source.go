package driver

import (
	"duva/cluster/origin/driver/changes"
	"duva/config"
)

// Source is a database's stream of commits; see Feed.Relay. One goroutine calls Read, and another calls all other
// methods. Any error ends the relay.
type Source interface {
	// Read waits for input, and returns the commits in it. If the result more is true, the caller must read again
	// without pausing. Read must fail once Conn.Follow has returned and its connection is closed.
	Read() (commits []changes.Commit, more bool, err error)

	// Visible returns a function that reports whether the commit with a given ID is now visible to loads.
	Visible() (func(id uint64) bool, error)

	// Mark adds a barrier token to the stream: a unique string that Read later returns, after all earlier commits. If
	// the request is refused, only the callers that are waiting on a barrier fail, and the relay continues.
	Mark(token string) (refused, err error)

	// Flushed returns the position up to which the database's log is on disk, or 0 if commits have no positions.
	Flushed() (uint64, error)

	// Horizon returns a log position past all visible commits, or 0 if o's loads cannot reach a standby.
	Horizon(l *Origin) (uint64, error)

	// Guard returns an error if the database does not answer, or if following may harm it. It is called every second.
	Guard() error

	// Inspect checks whether o's tables have changed since the last call, because migrations send no notifications. It
	// is called every second, and before an Origin.Sync completes.
	Inspect(l *Origin) (Status, error)

	// Lookup runs d's query for the changed rows, and returns the wildcard values of each affected key. The result all
	// is true if any key may be affected, for example because the query failed or exceeded LookupTimeout. A row's
	// results may be cut off once they exceed MaxResults.
	Lookup(l *Origin, d *config.Dependency, rows [][][]byte) (stars [][][]byte, all bool, err error)
}

// Status is the result of an inspection.
type Status struct {
	// Version increases whenever rows may have changed without notification. It is positive, and all origins of a feed
	// draw from the same sequence; see changes.Commit.
	Version uint64
	// Err says why some or all changes are not being reported, and how to fix that.
	Err error
}
