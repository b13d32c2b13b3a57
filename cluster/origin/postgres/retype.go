package postgres

import (
	"errors"
	"time"

	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/postgres/pgwire"
)

// maxTypesAge is how long a statement's parameter types are trusted. After that, they are rechecked before an empty
// result is accepted, because a stale type doesn't always cause an error. For example, if a date column becomes a
// timestamp, the old type silently drops the time from the key.
const maxTypesAge = 10 * time.Second

// errRetyped makes the pool close the connection, and retry its work on a new one.
var errRetyped = errors.New("the types of a table's columns have changed")

// prepared holds an origin's prepared statements. Their parameters keep their old types when a migration changes a
// column. For example, after a change from int to bigint, the server still rejects the key 3000000000 as out of range.
type prepared struct {
	*pgwire.Statements
	source  pgwire.Source
	checked time.Time // the types were still right at this time
}

// mayBeStale reports whether stale parameter types may explain a miss or a refusal. The failed argument means that the
// server sent an error for some key in the batch.
func (p *prepared) mayBeStale(load *driver.Load, a pgwire.Answer, failed bool) bool {
	if a.Found.Exists || a.Err != nil && !errors.As(a.Err, new(origin.Refused)) {
		return false
	}
	age := load.RequestedAt().Sub(p.checked)
	return failed && age > 0 || age > maxTypesAge
}

// checkTypes returns errRetyped if preparing the statements now would fail, or give them different parameter types.
func (c *conn) checkTypes(p *prepared, deadline time.Time) error {
	began, again := time.Now(), &pgwire.Prepare{Source: p.source}
	again.Source.Pooled = true // don't leave them prepared on the server
	if err := c.run(again, deadline); err != nil {
		return err
	}
	if again.Err != nil || !again.Statements.SameParameters(p.Statements) {
		return errRetyped
	}
	p.checked = began
	return nil
}
