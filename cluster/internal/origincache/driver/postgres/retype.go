package postgres

import (
	"errors"
	"time"

	"duva/cluster/internal/origincache/driver"
	"duva/cluster/origin"
	"duva/cluster/origin/pgwire"
)

// typesTime is the age from which the types of a statement are checked before an empty result counts. A few former
// types, such as date for timestamp, change a key without an error.
const maxTypesAge = 10 * time.Second

// errRetyped ends a connection. The pool repeats its work on a new one.
var errRetyped = errors.New("the types of a table's columns have changed")

// prepared are the statements of a line. Their parameters keep their types when a migration changes those of the
// columns, so the server refuses the key 3000000000 of a bigint as out of range for the former int.
type prepared struct {
	*pgwire.Statements
	source  pgwire.Source
	checked time.Time // the types were right at this time or later
}

// doubts reports whether former types may be the cause of an answer. failed means that the server has sent an error.
func (p *prepared) doubts(load *driver.Load, a pgwire.Answer, failed bool) bool {
	if a.Found.Exists || a.Err != nil && !errors.As(a.Err, new(origin.Refused)) {
		return false
	}
	age := load.RequestedAt().Sub(p.checked)
	return failed && age > 0 || age > maxTypesAge
}

// checkTypes returns errRetyped if the statements would have other parameters if they were prepared now.
func (c *conn) checkTypes(p *prepared, deadline time.Time) error {
	began, again := time.Now(), &pgwire.Prepare{Source: p.source}
	again.Source.Pooled = true // so the server does not keep them
	if err := c.run(again, deadline); err != nil {
		return err
	}
	if again.Err != nil || !again.Statements.SameParameters(p.Statements) {
		return errRetyped
	}
	p.checked = began
	return nil
}
