// Package mytable converts MySQL and MariaDB rows into cache values, and cache writes into SQL statements. A [Mapping]
// runs its statements through a [Session], so the package has no socket or clock. Keys and values are always passed as
// parameters.
package mytable

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/origin"
	"duva/cluster/origin/mysql/mywire"
)

// Request is a statement with the parameters $1, $2, ... Its result is cut off after MaxRows rows, unless MaxRows is 0.
type Request struct {
	SQL     string
	Args    [][]byte
	MaxRows int
}

// Session runs statements as a pipeline, and returns the results before the first error. Later statements may have run
// too.
type Session func(requests ...Request) ([]mywire.Result, error)

// one runs a single statement.
func (run Session) one(sql string, args ...[]byte) (mywire.Result, error) {
	results, err := run(Request{SQL: sql, Args: args})
	if err != nil {
		return mywire.Result{}, err
	}
	return results[0], nil
}

var errUnexpected = errors.New("the server sent a result that does not fit its statement")

// Server error codes.
const (
	noSuchColumn   = 1054
	duplicateEntry = 1062
	tableDenied    = 1142
	noSuchTable    = 1146
	truncated      = 1292
)

var (
	// Errors that mean the server can't work right now, such as a full disk, a lock timeout or a lost session.
	outages = []int{3, 1021, 1026, 1030, 1037, 1038, 1041, 1114, 1180, 1197, 1205, 1226, 1461, 1615, 3024, 4031}
	// invalidValues holds the errors for a parameter that is invalid for its column's type or character set.
	invalidValues = []int{1267, 1270, truncated, 1300, 1525, 3854, 3988}
	readOnly      = []int{1290, 1792, 1836}
)

// setupAdvice holds advice for errors in the database's setup, by code.
var setupAdvice = map[int]string{
	tableDenied: "GRANT SELECT on the table to the user, and for writes also INSERT, UPDATE and DELETE; " +
		"grants on single columns need the option columns",
	1143:        "GRANT that privilege to the user, or leave the column out with the option columns",
	noSuchTable: "check its name, and the database in the URL",
	1290:        "let the URL lead to the primary",
	1356:        "repair the view",
	1449:        "create that user",
	1665:        "set binlog_format to ROW or MIXED",
}

// ReadOnly reports whether err means that the server is read-only, as a replica is.
func ReadOnly(err error) bool { return mywire.HasCode(err, readOnly...) }

// Outdated reports whether err may mean that a Mapping no longer matches its table, as after ALTER TABLE.
func Outdated(err error) bool { return mywire.HasCode(err, noSuchColumn) }

// Classify converts a server error to origin.Unreadable if it is about the database's setup, and otherwise to
// origin.Refused. It returns outages, and errors that didn't come from the server, unchanged.
func Classify(err error) error {
	e, ok := errors.AsType[*mywire.Error](err)
	if !ok {
		return err
	}
	switch class := e.State[:min(2, len(e.State))]; {
	case class == "08" || class == "40" || class == "70" || slices.Contains(outages, e.Code):
		return err
	case setupAdvice[e.Code] != "":
		return origin.Unreadable{Reason: e.Message + "; " + setupAdvice[e.Code]}
	case class == "42" || class == "3D" || class == "0A" || ReadOnly(e):
		return origin.Unreadable{Reason: e.Message}
	}
	return origin.Refused{Reason: e.Message}
}

func refuse(reason string) error { return origin.Refused{Reason: reason} }

// misconfigured returns the error for an origin setting that doesn't match its table or query.
func misconfigured(reason string) error { return origin.Unreadable{Reason: reason} }

// quote quotes name as an SQL identifier.
func quote(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

// QuoteAll quotes names, and joins them with commas.
func QuoteAll(names []string) string { return sliceutil.Join(names, ", ", quote) }

// parameter returns the SQL for argument n as a value of column c.
func parameter(c *mywire.Column, n int) string {
	if c.Kind == mywire.Bits {
		return fmt.Sprintf("CAST(CONCAT($%d) AS UNSIGNED)", n) // MySQL would treat a bare parameter as signed
	}
	return fmt.Sprint("$", n)
}
