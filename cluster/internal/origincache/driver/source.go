package driver

import (
	"duva/cluster/internal/origincache/driver/changes"
	"duva/config"
)

// Source is a database that has begun to announce its commits: see Feed.Relay. One goroutine calls Read, and another
// one calls all other methods. An error ends the relay.
type Source interface {
	// Read waits for input, and returns the commits in it. more means that the next call must follow at once. Read
	// must fail when Conn.Follow has returned and its connection is closed.
	Read() (commits []changes.Commit, more bool, err error)

	// Visible returns a function that reports whether loads see the commit with an ID by now.
	Visible() (func(id uint64) bool, error)

	// Mark commits a token, which Read then returns after all earlier commits. If the database refuses, only the
	// barriers fail.
	Mark(token string) (refused, err error)

	// Flushed returns the position up to which the log is on disk, or 0 if commits have no positions.
	Flushed() (uint64, error)

	// Horizon returns a position after all visible commits, or 0 if the loads of a line cannot reach a standby.
	Horizon(l *Origin) (uint64, error)

	// Guard returns an error if the database does not answer, or if following may harm it. It is called each second.
	Guard() error

	// Inspect compares the tables of a line with their last description, because migrations announce nothing. It is
	// called each second and for each exact barrier.
	Inspect(l *Origin) (Status, error)

	// Lookup runs the query of a dependency for the values of changed rows, and returns the stars of the keys. all
	// means that any key of the line may have changed, because the query has failed or has taken LookupTime. It may
	// leave out further results of a row that has more than MostResults.
	Lookup(l *Origin, d *config.Dependency, rows [][][]byte) (stars [][][]byte, all bool, err error)
}

// Status is the result of an inspection.
type Status struct {
	// Version rises whenever rows may have changed unannounced. It is positive, and all lines share the sequence: see
	// changes.Commit.
	Version uint64
	// Fault says why some or all changes are not announced, and names the cure.
	Err error
}
