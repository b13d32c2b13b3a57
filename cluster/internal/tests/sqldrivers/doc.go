// Package sqldrivers has the one suite that all drivers of SQL databases must pass. It has no code of its own.
//
// Each clause of the contract runs the program beside PostgreSQL, MySQL and MariaDB, and sees both from the outside.
// A clause may spell its SQL in two dialects, but expects the same replies unless it says why they differ.
//
//	go test -tags interop ./cluster/internal/tests/sqldrivers -run Contract/MariaDB
package sqldrivers
