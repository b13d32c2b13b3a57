// Package sqldrivers is the contract test suite that every SQL database driver must pass. It contains only tests.
//
// Each clause of the contract runs the server against PostgreSQL, MySQL and MariaDB, and observes both the server and
// the database from the outside. A clause may write its SQL in two dialects, but expects the same replies unless it
// explains why they differ.
//
//	go test -tags interop ./cluster/tests/sqldrivers -run Contract/MariaDB
package sqldrivers
